"""A user's own server from one short file: :func:`server` writes its ``Declared``. See ``docs/own-server.md``."""

from ..interface import Refused
from .declaration import server
from .http import Client, HttpError, Response
from .member import Member

__all__ = ["Client", "HttpError", "Member", "Refused", "Response", "server"]
