"""Prints the cards that an agent built with A2A's SDK serves. Reads the private key in PEM from stdin."""

import json
import sys

from a2a.server.request_handlers.response_helpers import agent_card_to_dict
from a2a.types import AgentCard
from a2a.utils.signing import create_agent_card_signer
from google.protobuf.json_format import ParseDict

sign = create_agent_card_signer(sys.stdin.read(), {"alg": "EdDSA", "kid": sys.argv[1], "typ": "JOSE"})
print(json.dumps([agent_card_to_dict(sign(ParseDict(card, AgentCard()))) for card in json.loads(sys.argv[2])]))
