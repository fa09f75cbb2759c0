"""Defaults that can be distinguished from the same number given by the user.

Some settings follow from others unless they are given. Comparing them with their default would override a user who
asks for exactly that value.
"""


class DefaultFloat(float):
    """A number that nobody gave. It stays one when it is pickled."""


class DefaultInt(int):
    """A whole number that nobody gave."""
