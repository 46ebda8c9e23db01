"""Runs a checker on each case of a vector family, like check-verdicts.mjs. Exits with 0 if all verdicts match."""
import json
import pathlib
import shlex
import subprocess
import sys

family, command, part = (sys.argv[1:] + ["", "", ""])[:3]
here = pathlib.Path(__file__).parent / family
if "{files}" not in command or not (here / "verdicts.json").exists():
    print("usage: python3 check-verdicts.py traces|directories 'my-checker {files}' [case name filter]", file=sys.stderr)
    sys.exit(2)
cases = json.loads((here / "verdicts.json").read_text())["verdicts"]
cases = [case for case in cases if part in case["name"]]
if not cases:
    print(f"no case has {part} in its name", file=sys.stderr)
    sys.exit(2)
different = 0
for case in cases:
    files = " ".join(shlex.quote(str(file)) for file in sorted((here / case["name"]).iterdir()))
    done = subprocess.run(command.replace("{files}", files), shell=True, capture_output=True)
    is_same = done.returncode == (1 if case["verdict"] == "Violation" else 0)
    different += not is_same
    outcome = "same" if is_same else f"different (exit code {done.returncode})"
    print(f"{outcome}: {case['name']} {case['verdict']} {' '.join(case['clauses'])}")
sys.exit(0 if different == 0 else 1)
