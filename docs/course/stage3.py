"""Stage 3 of docs/build-your-own-zab.md: stage 2, with followers that restart and catch up."""
import stage2
from skeleton import act, serve
from stage2 import LEADER, send


class Server(stage2.Server):
    synchronized = False  # True from a NEWLEADER until the connection changes.

    def receive(self, sender, kind, message):
        if kind == "PING" and not self.synchronized:
            send(LEADER, "CEPOCH")
        elif kind == "CEPOCH":
            send(sender, "NEWLEADER", history=self.proposed)
        elif kind == "NEWLEADER":
            self.synchronized = True
            self.store_and_acknowledge(history=message["history"])
        elif kind == "ACK" or self.synchronized:
            super().receive(sender, kind, message)

    def handle(self, event):
        if event["type"] in ("start", "timer") and self.id == LEADER:
            self.to_all("PING")
            act("timer", after=100, timer="tick")
        elif event["type"] == "reset" and event["peer"] == LEADER:
            self.synchronized = False  # Proposals may be lost.
        else:
            super().handle(event)


if __name__ == "__main__":
    serve(Server)
