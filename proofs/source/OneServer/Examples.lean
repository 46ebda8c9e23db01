import OneServer.Effects
/-! The monitor accepts a correct synchronization, and rejects known bugs. Its rules are therefore not vacuous. -/

namespace Source.OneServer.Examples
open Core

@[simp] def tagged (key tag : String) : V := V.empty.set key (.string tag)
@[simp] def persist (token : Int) (write : V) : V :=
  ((tagged "kind" "Persist").set "token" (.number token)).set "durable" write
@[simp] def send (message : V) : V := (tagged "kind" "Send").set "message" message
@[simp] def persisted (token : Int) : V := (tagged "kind" "Persisted").set "token" (.number token)

@[simp] def promise : V := (tagged "kind" "AcceptedEpoch").set "epoch" (.number 2)
@[simp] def epoch : V := (tagged "kind" "CurrentEpoch").set "epoch" (.number 2)
@[simp] def history : V := (tagged "kind" "Append").set "entries" (.array [V.empty.set "zxid" (Zxid.zxid 1 5)])
@[simp] def leaderInfo (epoch : Int) : V := send ((tagged "type" "LEADERINFO").set "epoch" (.number epoch))
@[simp] def ackEpoch : V :=
  send (((tagged "type" "ACKEPOCH").set "currentEpoch" (.number 1)).set "lastZxid" (Zxid.zxid 1 4))
@[simp] def ack : V := send ((tagged "type" "ACK").set "zxid" (Zxid.zxid 2 0))

/-- The monitor allows this mixture of effects and `Persisted` events. -/
@[simp] def Accepts (m : Monitor) : List V → Prop
  | [] => True
  | item :: later =>
    if item.kind = "Persisted" then Accepts (m.onEvent item) later
    else EffectRules m item ∧ Accepts (m.onEffect item) later

/-- A server in epoch 1, with a log that ends at 1:4. -/
@[simp] def start : Monitor :=
  { durable := { acceptedEpoch := 1, currentEpoch := 1, lastZxid := Zxid.zxid 1 4 }, delivered := Zxid.zxid 1 4,
    isPlausible := True }

attribute [local simp] Monitor.onEvent Monitor.onEffect Monitor.hasPromised Monitor.hasAdopted Disk.write Zxid.zxid
  Zxid.REPEATED_PROMISE

/-- The promise, the history and the epoch, each durable before the next effect. -/
example : Accepts start [persist 1 promise, persisted 1, leaderInfo 2, persist 2 history, persisted 2,
    persist 3 epoch, persisted 3, ack] := by
  simp
  and_intros <;> constructor <;> simp

/-- A new promise counts. -/
example : Accepts start [persist 1 promise, persisted 1, ackEpoch] := by
  simp
  and_intros <;> constructor <;> simp [Same]

/-- The same promise counts for a second leader. -/
example : ¬Accepts start [persist 1 promise, persisted 1, ackEpoch, ackEpoch] := by
  simp
  intro _ _ rules
  simpa using rules.promiseCountsOnce

/-- LEADERINFO before the promise is durable. -/
example : ¬Accepts start [persist 1 promise, leaderInfo 2] := by
  simp
  intro _ rules
  simpa using rules.promiseBeforeLeaderInfo

/-- LEADERINFO for an epoch other than the promised one. -/
example : ¬Accepts start [persist 1 promise, persisted 1, leaderInfo 3] := by
  simp
  intro _ rules
  simpa using rules.promiseBeforeLeaderInfo

/-- ZOOKEEPER-4643: the epoch is written before the history. -/
example : ¬Accepts start [persist 1 promise, persisted 1, persist 2 epoch, persisted 2, persist 3 history] := by
  simp
  intro _ _ rules
  simpa using rules.proposalInPromisedEpoch

/-- The epoch is written while the history is still pending. -/
example : ¬Accepts start [persist 1 promise, persisted 1, persist 2 history, persist 3 epoch] := by
  simp
  intro _ _ rules
  simpa using rules.historyBeforeEpoch

/-- The ACK of NEWLEADER is sent while the epoch is still pending. -/
example : ¬Accepts start [persist 1 promise, persisted 1, persist 2 epoch, ack] := by
  simp
  intro _ _ rules
  simpa using rules.epochBeforeAck

end Source.OneServer.Examples
