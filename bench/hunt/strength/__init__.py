"""How strong the torture is for a protocol: branch coverage and mutation testing, behind ``bench coverage``.

:mod:`.scope` finds the handlers and the code that they call, :mod:`.branches` says which of its branches were reached,
and :mod:`.mistakes` makes mechanical mistakes in it. :mod:`.pool` has a :mod:`.worker` run trials under limits,
:mod:`.journal` stores their outcomes, :mod:`.harmless` reads the arguments about survivors, and :mod:`.measure` puts it
all together.
"""
