"""The scenario of sandbox.test.ts with kazoo. The argument is the digest id of alice:secret."""
import json, os, sys, threading, urllib.request
from kazoo.client import KazooClient, KazooState
from kazoo.exceptions import KazooException
from kazoo.security import make_acl


def control(route, **fault):
    body = json.dumps(fault).encode() if fault else None
    return urllib.request.urlopen(os.environ["ZAB_CONTROL"] + route, body).read().decode()


def code_of(call, *args):
    try:
        call(*args)
        return 0
    except KazooException as error:
        return error.code


holder, waiter, alice, mallory = clients = [KazooClient(os.environ["ZAB_CONNECT"], timeout=40) for _ in range(4)]
for client in clients:
    client.start()

expired = threading.Event()
holder.add_listener(lambda state: expired.set() if state == KazooState.LOST else None)
holder.Lock("/lock").acquire()
lock = waiter.Lock("/lock")
waiting = threading.Thread(target=lock.acquire, daemon=True)
waiting.start()
while "client 1 watches /lock" not in control("/summary"):
    pass
print("waiter has lock:", json.dumps(lock.is_acquired))
control("/inject", kind="expireSession", client=str(holder.client_id[0]))
expired.wait()
print("holder: expired")
waiting.join()
print("waiter has lock:", json.dumps(lock.is_acquired))

control("/inject", kind="loseResponse", path="/job")
print("create:", code_of(waiter.create, "/job"))
print("create again:", code_of(alice.create, "/job"))

alice.create("/private", acl=[make_acl("digest", sys.argv[1], all=True)])
alice.add_auth("digest", "alice:secret")
mallory.add_auth("digest", "alice:wrong")
print("right password:", code_of(alice.set, "/private", b""))
print("wrong password:", code_of(mallory.set, "/private", b""))
