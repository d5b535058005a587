"""``totp.py SECRET``: prints the current code of an authenticator app as JSON."""

import base64
import json
import sys
import time

from cryptography.hazmat.primitives.hashes import SHA1
from cryptography.hazmat.primitives.twofactor.totp import TOTP

if __name__ == "__main__":
    generator = TOTP(base64.b32decode(sys.argv[1]), 6, SHA1(), 30)
    print(json.dumps({"code": generator.generate(time.time()).decode()}))
