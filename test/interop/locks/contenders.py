"""Runs kazoo's lock for the clients of contender.ts, which describes the commands and events."""
import logging, os, sys, time
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from kazoo.client import KazooClient

logging.disable(logging.WARNING)
RETRY = {"max_tries": -1, "max_delay": 0.2}
clients, locks = {}, {}


def report(name, event):
    sys.stdout.write(f"{name} {event} {time.monotonic_ns()}\n")
    sys.stdout.flush()


def execute(name, command, path, hosts, timeout_ms):
    try:
        if command == "connect":
            clients[name] = KazooClient(hosts, int(timeout_ms) / 1000, connection_retry=RETRY, command_retry=RETRY)
            clients[name].add_listener(lambda state: report(name, state))
            clients[name].start(60)
        elif command == "acquire":
            locks[name] = clients[name].Lock(path)
            report(name, "ACQUIRED" if locks[name].acquire() else "FAILED")
        elif command == "release":
            report(name, "RELEASING")
            locks[name].release()
            report(name, "RELEASED")
        else:
            clients[name].stop()
    except Exception:
        logging.exception(name)
        report(name, "FAILED")


threads = defaultdict(lambda: ThreadPoolExecutor(1))
for line in sys.stdin:
    words = line.split()
    threads[words[0]].submit(execute, *words)
os._exit(0)  # A normal exit would wait for threads that are blocked in acquire.
