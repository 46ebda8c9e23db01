"""Stage 1 of docs/build-your-own-zab.md: one server that survives a crash."""
from skeleton import Disk, act, serve


class Server:
    def __init__(self, start):
        self.disk = Disk(len(start["records"]))
        self.epoch = 1
        for record in start["records"]:
            if "epoch" in record:
                self.epoch = record["epoch"] + 1
            else:
                act("deliver", value=record["value"])
        self.is_established = False
        self.disk.write({"epoch": self.epoch})
        self.disk.when_durable(self.establish)

    def establish(self):
        self.is_established = True

    def handle(self, event):
        if event["type"] == "durable":
            self.disk.on_durable(event["count"])
        elif event["type"] == "submit" and self.is_established:
            act("broadcast", value=event["value"], epoch=self.epoch)
            self.disk.write({"value": event["value"]})
            self.disk.when_durable(lambda: act("deliver", value=event["value"]))


if __name__ == "__main__":
    serve(Server)
