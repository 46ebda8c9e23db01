"""Raft (Ongaro and Ousterhout, USENIX ATC 2014), for `zab fuzz --node`. mistakes.ts injects its classic bugs."""
import random

from skeleton import Disk, act, serve

TICK_MS = 100
BATCH = 3  # The number of entries in one message.


class Server:
    def __init__(self, start):
        self.id, self.servers, self.now = start["id"], start["servers"], start["now"]
        self.peers = [server for server in self.servers if server != self.id]
        self.random = random.Random(start["seed"])
        self.term, self.voted, self.log = 0, None, [[0, None]]  # An entry is a term and a value.
        for record in start["records"]:
            self.apply(record)
        self.disk = Disk(len(start["records"]))
        self.role, self.committed = "follower", 0
        self.wait()

    def apply(self, record):
        self.term, self.voted = record.get("term", self.term), record.get("voted", self.voted)
        if "at" in record:
            self.log = self.log[: record["at"]] + record["entries"]

    def persist(self, **record):
        self.apply(record)
        self.disk.write(record)

    def send(self, to, kind, *fields):
        message = [kind, self.term, *fields]
        self.disk.when_durable(lambda: act("send", to=to, message=message))

    def wait(self):
        self.deadline = self.now + self.random.randint(2 * TICK_MS, 5 * TICK_MS)

    def last(self):
        return [self.log[-1][0], len(self.log)]

    def on_request(self, sender, last):
        if self.voted in (None, sender) and last >= self.last():
            self.persist(voted=sender)
            self.send(sender, "vote")
            self.wait()

    def on_vote(self, sender):
        if self.role != "candidate":
            return
        self.votes.add(sender)
        if 2 * len(self.votes) > len(self.servers):
            self.role = "leader"
            self.next = {peer: len(self.log) for peer in self.peers}
            self.matched = {server: 0 for server in self.servers}
            self.append(None)

    def append(self, value):
        self.persist(at=len(self.log), entries=[[self.term, value]])
        self.send(self.id, "match", len(self.log) - 1)
        for peer in self.peers:
            self.replicate(peer)

    def replicate(self, peer):
        at = self.next[peer]
        self.send(peer, "append", at, self.log[at - 1][0], self.log[at : at + BATCH], self.committed)

    def on_append(self, sender, at, previous, entries, committed):
        self.role = "follower"
        self.wait()
        if at > len(self.log) or self.log[at - 1][0] != previous:
            return self.send(sender, "mismatch", min(at - 1, len(self.log)))
        end = at + len(entries)
        if [term for term, _ in self.log[at:end]] != [term for term, _ in entries]:
            self.persist(at=at, entries=entries)
        self.send(sender, "match", end - 1)
        self.commit(min(committed, end - 1))

    def on_mismatch(self, sender, at):
        if self.role == "leader" and at < self.next[sender]:
            self.next[sender] = at
            self.replicate(sender)

    def on_match(self, sender, index):
        if self.role != "leader" or index <= self.matched[sender]:
            return
        self.matched[sender], self.next[sender] = index, index + 1
        stored = sorted(self.matched.values(), reverse=True)[len(self.servers) // 2]
        if self.log[stored][0] == self.term:
            self.commit(stored)
        if sender != self.id:
            self.replicate(sender)

    def commit(self, index):
        for _, value in self.log[self.committed + 1 : index + 1]:
            self.committed += 1
            if value is not None:
                act("deliver", value=value)

    def tick(self):
        act("timer", after=TICK_MS, timer="tick")
        if self.role == "leader":
            for peer in self.peers:
                self.replicate(peer)
        elif self.now > self.deadline:
            self.role, self.votes = "candidate", set()
            self.persist(term=self.term + 1, voted=self.id)
            self.send(self.id, "vote")
            self.wait()
            for peer in self.peers:
                self.send(peer, "request", self.last())

    def receive(self, sender, kind, term, *fields):
        if term > self.term:
            self.role = "follower"
            self.persist(term=term, voted=None)
        if term == self.term:
            getattr(self, "on_" + kind)(sender, *fields)

    def handle(self, event):
        self.now, kind = event["now"], event["type"]
        if kind in ("start", "timer"):
            self.tick()
        elif kind == "durable":
            self.disk.on_durable(event["count"])
        elif kind == "receive":
            self.receive(event["from"], *event["message"])
        elif kind == "submit" and self.role == "leader" and self.log[self.committed][0] == self.term:
            act("broadcast", value=event["value"], epoch=self.term)
            self.append(event["value"])


serve(Server)
