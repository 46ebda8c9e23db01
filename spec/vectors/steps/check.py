"""Sends the events of each run to a program and compares its effects, like check.mjs. Exits with 0 if all match."""
import json
import pathlib
import subprocess
import sys

if len(sys.argv) != 2:
    print("usage: python3 check.py './my-node'", file=sys.stderr)
    sys.exit(2)
vectors = json.loads((pathlib.Path(__file__).parent / "steps.json").read_text())["vectors"]
node = subprocess.Popen(sys.argv[1], shell=True, text=True, bufsize=1, stdin=subprocess.PIPE, stdout=subprocess.PIPE)

different = 0
for vector in vectors:
    for number, line in enumerate(vector["lines"], 1):
        node.stdin.write(json.dumps(line["event"]) + "\n")
        node.stdin.flush()
        response = node.stdout.readline()
        if not response:
            sys.exit(f"{vector['name']}, event {number}: the program exited without responding")
        if json.loads(response) != line["effects"]:
            different += 1
            print(f"{vector['name']}, event {number}: {json.dumps(line['event'])}")
            print(f"  expected: {json.dumps(line['effects'])}\n  received: {response.strip()}")
            break  # Later effects depend on this step.
node.kill()
print(f"{len(vectors) - different} of {len(vectors)} runs match")
sys.exit(0 if different == 0 else 1)
