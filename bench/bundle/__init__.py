"""The user's code: how it is found, loaded, given a version, and installed in the processes that run trials."""
