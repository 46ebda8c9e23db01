"""Runs the scenarios in api.json against a server, like check.mjs.

Exits with 0 if all match, 1 on a mismatch, and 2 if the server is unreachable.
"""
import contextlib
import json
import pathlib
import re
import secrets
import socket
import sys

host, _, port = sys.argv[1].rpartition(":") if len(sys.argv) > 1 else ("", "", "")
vectors = json.loads((pathlib.Path(__file__).parent / "api.json").read_text("utf8"))
chosen = [scenario for scenario in vectors["scenarios"] if "".join(sys.argv[2:3]) in scenario["name"]]
if not port.isdigit() or not chosen:
    print("usage: python3 check.py 127.0.0.1:2181 ['scenario name filter']", file=sys.stderr)
    sys.exit(2)
LIMIT_SECONDS = 5
LETTERS = re.compile(r"([g-zG-Z])\1{15}")  # A placeholder for eight bytes.


def receive(stream):
    """Returns the next frame in hexadecimal, an empty string on close, or "nothing" on timeout."""
    try:
        length = stream.read(4)
        return (length + stream.read(int.from_bytes(length, "big"))).hex()
    except socket.timeout:
        return "nothing"
    except OSError:
        return ""


def is_same(expected, received, values):
    """Matches a frame. Each placeholder is bound on first use, and zxid placeholders must ascend alphabetically."""
    for letters in LETTERS.finditer(expected):
        values.setdefault(letters[1], received[letters.start() : letters.end()])
    pattern = LETTERS.sub(lambda letters: values[letters[1]], expected)
    zxids = [values[letter] for letter in sorted(values) if letter < "a"]
    return re.fullmatch(pattern, received) and zxids == sorted(set(zxids))


different = 0
for scenario in chosen:
    values, connections = {"n": secrets.token_hex(4).encode().hex()}, {}
    frames = [*vectors["before"], *scenario["frames"], *vectors["after"]]
    for number, frame in enumerate(frames, 1 - len(vectors["before"])):
        if frame["on"] not in connections:
            try:
                sock = socket.create_connection((host, int(port)), LIMIT_SECONDS)
            except OSError as error:
                print(f"{host}:{port} cannot be reached: {error}", file=sys.stderr)
                sys.exit(1 if different else 2)
            connections[frame["on"]] = sock, sock.makefile("rb")
        sock, stream = connections[frame["on"]]
        if "send" in frame:
            with contextlib.suppress(OSError):  # The next read detects an unexpected close.
                sock.sendall(bytes.fromhex(LETTERS.sub(lambda letters: values[letters[1]], frame["hex"])))
        elif not is_same(frame["hex"], received := receive(stream), values):
            different += 1
            print(f"{scenario['name']}: frame {number}, {json.dumps(frame['expect'])}")
            print(f"  expected: {frame['hex'] or 'end of stream'}\n  received: {received or 'end of stream'}")
            break  # Later frames depend on this one.
    for sock, stream in connections.values():
        stream.close()
        sock.close()
print(f"{len(chosen) - different} of {len(chosen)} scenarios match")
sys.exit(1 if different else 0)
