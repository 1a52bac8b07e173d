"""A server of FastMCP that takes the tokens of a Keycloak, and keeps notes for each user."""

import sys

from fastmcp import FastMCP
from fastmcp.server.auth import RemoteAuthProvider
from fastmcp.server.auth.providers.jwt import JWTVerifier
from fastmcp.server.dependencies import get_access_token

port, issuer = int(sys.argv[1]), sys.argv[2]
verifier = JWTVerifier(jwks_uri=f"{issuer}/protocol/openid-connect/certs", issuer=issuer, audience="notes")
auth = RemoteAuthProvider(verifier, authorization_servers=[issuer], base_url=f"http://127.0.0.1:{port}")
server = FastMCP("notes", auth=auth)
notes = {}


@server.tool
def add_note(text: str) -> str:
    """Adds a note, and returns all notes of this user."""
    user = get_access_token().claims["preferred_username"]
    notes.setdefault(user, []).append(text)
    return f"{user}: {' '.join(notes[user])}"


server.run(transport="http", host="127.0.0.1", port=port, show_banner=False, log_level="error")
