import Ensemble.Properties
import Source.Values
/-!
# The statement is not vacuous

A theorem about all reachable worlds would say little if no server could ever deliver an entry. This file builds a
reachable world in which three servers go through DIFF, TRUNC, SNAP and a change of the leader. A server then crashes,
loses a write and restores a snapshot, and an observer joins. Finally, two servers lose their disks and are repaired.
The file uses nothing from the proof. Start with the section "The scenario", near the end.

Every value of the type `Run` carries a proof that its world is `Reachable`. An action whose precondition fails leaves
the run unchanged, so the scenario itself needs no proof. The kernel checks that, in `isReachable`. The `#guard`
commands then evaluate the scenario with Lean's interpreter, and check what has happened in it. Only these commands say
that the scenario is not empty, so they are trusted.

`r` is a run, `n` a server, `h` a host, and `k` and `j` are connections.
-/

namespace Ensemble.Witness

/-! ## The configuration -/

/-- A JavaScript object with these fields. -/
def object (fields : List (String × V)) : V := fields.foldr (fun (key, value) rest => rest.set key value) .empty

/-- The zxid ⟨0, 0⟩ as a JavaScript value. -/
def zeroZxid : V := Core.Zxid.zxid 0 0

/-- The three voters of the scenario. Server 4 observes, and all other servers never start. -/
def voters : List Int := [1, 2, 3]

/-- Any majority of the voters is a quorum. -/
def quorums : V := object [("kind", .string "Majority"), ("voters", .array (voters.map .number))]

/-- The configuration in each zoo.cfg. -/
def ensemble : V := object [("version", zeroZxid), ("quorums", quorums),
  ("members", .array ((4 :: voters).map fun id => object [("id", .number id)]))]

/-- The leader keeps one committed entry in memory and never sends a DIFF from disk. So a learner that has missed two
entries needs a snapshot. -/
def config (n : Int) : V := object [
  ("self", .number n),
  ("reconfiguration", .string "Enabled"),
  ("ensemble", ensemble),
  ("limits", object [
    ("committedWindow", .number 1), ("learnerInbox", .number 100), ("snapshotSizeFactor", .number (-1))])]

theorem areValid : AreValid quorums := by constructor <;> simp [Core.Quorum.votersOf, quorums, object]

theorem settings (n) : Settings quorums n (config n) := by constructor <;> simp [config, ensemble, object]

/-! ## Runs -/

/-- A reachable world. Each host has received a prefix of what the other end has sent, which implies rule 5. -/
structure Run where
  world : World
  reachable : Reachable quorums world
  down : ∀ k, (world k.learner).host.receivedDown k <+: (world k.leader).host.sentDown k
  up : ∀ k, (world k.leader).host.receivedUp k <+: (world k.learner).host.sentUp k

/-- The host of server `n`. -/
abbrev Run.host (r : Run) (n : Int) : Host := (r.world n).host

/-- All disks are empty, and no server has started. -/
def Run.initial : Run := ⟨_, .initially config settings, fun _ => List.prefix_rfl, fun _ => List.prefix_rfl⟩

/-- Server `n` makes one move, in which it keeps all that it has sent, and receives only what was sent to it. -/
def Run.move (r : Run) (n next) (moves : Moves quorums r.world n (r.world n) next)
    (sent : ∀ k, (r.host n).sentDown k <+: next.host.sentDown k ∧ (r.host n).sentUp k <+: next.host.sentUp k)
    (down : ∀ k, k.learner = n → next.host.receivedDown k <+: (r.host k.leader).sentDown k)
    (up : ∀ k, k.leader = n → next.host.receivedUp k <+: (r.host k.learner).sentUp k) : Run :=
  if small : next.host.disk.log.length < 2 ^ 30 then
    { world := fun m => if m = n then next else r.world m
      reachable := r.reachable.step moves small
      down k := by have := r.down k; have := down k; have := (sent k).left; grind [List.IsPrefix.trans]
      up k := by have := r.up k; have := up k; have := (sent k).right; grind [List.IsPrefix.trans] }
  else r

/-- An effect receives nothing. -/
theorem run_received (h : Host) (effect) :
    (h.run effect).receivedDown = h.receivedDown ∧ (h.run effect).receivedUp = h.receivedUp := by
  fun_cases Host.run h effect <;> exact ⟨rfl, rfl⟩

/-- An effect only adds to what the host has sent. -/
theorem run_sent (h : Host) (effect k) :
    h.sentDown k <+: (h.run effect).sentDown k ∧ h.sentUp k <+: (h.run effect).sentUp k := by
  fun_cases Host.run h effect <;> grind [Transcripts.push, List.prefix_append]

/-- The host executes the effects of the last step. -/
def Run.drain (r : Run) (n : Int) : Run := (r.world n).todo.foldl (init := r) fun r _ =>
  match first : (r.world n).todo with
  | [] => r
  | effect :: todo => r.move n _ (.effect effect todo first) (run_sent _ effect)
    (fun k mine => by simpa only [run_received, mine] using r.down k)
    (fun k mine => by simpa only [run_received, mine] using r.up k)

/-- The host reports an event to the core, and executes the effects. By default, the event receives no message. -/
def Run.report (r : Run) (n event) {h} (reports : (r.host n).MayReport n event h)
    (sent : h.sentDown = (r.host n).sentDown ∧ h.sentUp = (r.host n).sentUp := by exact ⟨rfl, rfl⟩)
    (down : ∀ k, h.receivedDown k = (r.host n).receivedDown k ∨ h.receivedDown k <+: (r.host k.leader).sentDown k := by
      exact fun _ => .inl rfl)
    (up : ∀ k, h.receivedUp k = (r.host n).receivedUp k ∨ h.receivedUp k <+: (r.host k.learner).sentUp k := by
      exact fun _ => .inl rfl)
    (fixed : AsksForNoChange quorums event := by constructor <;> simp +zetaDelta [KeepsVoters]) : Run :=
  have down (k) (mine : k.learner = n) := (down k).elim (fun old => old ▸ mine ▸ r.down k) id
  have up (k) (mine : k.leader = n) := (up k).elim (fun old => old ▸ mine ▸ r.up k) id
  if idle : (r.world n).todo.isEmpty then
    have moves := Moves.event event h (List.isEmpty_iff.1 idle) reports
      ⟨fun k mine => (down k mine).filter _, fun k mine => (up k mine).sublist.filter _⟩ fun _ => fixed
    (r.move n _ moves (by simp [Server.afterStep, sent]) down up).drain n
  else r

/-! ## The actions of the scenario -/

/-- An event of this kind, with these other fields. -/
def event (kind : String) (fields : List (String × V)) : V := object (("kind", .string kind) :: fields)

/-- An event on the connection to the leader or the learner `id`. -/
def linkEvent (kind side : String) (id : Int) (message : V := .undefined) : V :=
  event kind [("side", .string side), ("from", .number id), ("message", message)]

attribute [local simp] object event linkEvent KeepsVoters

theorem linkEvent_concerns {kind side id message} : Concerns (linkEvent kind side id message) kind side id := by
  simp [Concerns, linkEvent, event, object]

theorem linkEvent_message {kind side id message} : (linkEvent kind side id message).get "message" = message := by
  simp [linkEvent, event, object]

/-- Compares two values. Lean derives `==` for `V`, but no proof that its result is right. -/
def isSame : V → V → Bool
  | .undefined, .undefined | .array [], .array [] | .object [], .object [] => true
  | .boolean a, .boolean b | .number a, .number b | .string a, .string b => a == b
  | .array (a :: as), .array (b :: bs) => isSame a b && isSame (.array as) (.array bs)
  | .object ((key, a) :: as), .object ((other, b) :: bs) =>
    key == other && isSame a b && isSame (.object as) (.object bs)
  | _, _ => false

theorem eq_of_isSame {a b : V} : isSame a b → a = b := by fun_induction isSame a b <;> grind

/-- The configuration in a snapshot. In this scenario, only the first entry has one. -/
def configurationIn : Log → V
  | [] => .undefined
  | first :: _ => ensemble.set "version" (first.get "zxid")

theorem configurationIn_keeps (log) :
    configurationIn log = .undefined ∨ (configurationIn log).get "quorums" = quorums := by
  cases log <;> simp [configurationIn, ensemble]

/-- Server `n` starts, or crashes and restarts. By default, it keeps all its writes, and its state machine is empty.
It can instead lose its last `lost` writes, if they are unsynced. It can also restore an earlier state: a snapshot of
the first `inSnapshot` entries of its log, and then `replayed` more entries. -/
def Run.restart (r : Run) (n : Int) (lost inSnapshot replayed : Nat := 0) : Run :=
  match possible : (r.host n).disks[lost]? with
  | none => r
  | some disk =>
    let snapshot := disk.log.take inSnapshot
    let entries := disk.log.drop inSnapshot
    let applied := entries.take replayed
    let started := event "Started" [("durable", object [
      ("acceptedEpoch", .number disk.acceptedEpoch), ("currentEpoch", .number disk.currentEpoch),
      ("base", Core.Zxid.zxid (last snapshot).epoch (last snapshot).counter),
      ("configuration", configurationIn snapshot),
      ("entries", Core.Sequence.fromArray entries), ("delivered", .number applied.length)])]
    have recovers (intact : disk.loss = none) :
        Recovers quorums n started disk snapshot applied (entries.drop replayed) := by
      have split : applied ++ entries.drop replayed = entries := List.take_append_drop ..
      have whole : snapshot ++ entries = disk.log := List.take_append_drop ..
      constructor <;> simp [started, event, object, Core.Zxid.zxid, Zxid.of, split, whole, intact]
    have leaves : (r.host n).MayLeave disk :=
      have member := List.mem_of_getElem? possible
      ⟨disk.log, disk.log, member, member, List.prefix_rfl, List.prefix_rfl⟩
    if known : disk.loss = none ∧ ∃ state ∈ [] :: (r.host n).states,
        isSame (.array (snapshot ++ applied)) (.array state) then
      have moves := Moves.restart (config n) started disk _ _ _ (settings n) (.inl leaves) (recovers known.left)
        (fun _ => by constructor <;> simp [started, configurationIn_keeps])
        ⟨n, known.right.imp fun _ => And.imp_right fun same => by cases eq_of_isSame same; exact List.prefix_rfl⟩
      (r.move n _ moves (by simp [Server.afterStep, Host.restart]) (fun k mine => mine ▸ r.down k)
        (fun k mine => mine ▸ r.up k)).drain n
    else r

/-- Server `n` loses its disk and restarts. Both its epochs are then `epoch`. -/
def Run.loseDisk (r : Run) (n : Nat) (loss : Loss) (epoch : Nat := 0)
    (survives : ∀ survivor, loss = .wiped survivor → survivor ≠ n ∧ Core.Quorum.isVoter quorums survivor := by
      intro _ wiped; cases wiped <;> decide) : Run :=
  let started := event "Started" [("durable", object [
    ("acceptedEpoch", .number epoch), ("currentEpoch", .number epoch), ("base", zeroZxid),
    ("entries", Core.Sequence.fromArray []),
    ("loss", object [("kind", .string (if loss matches .damaged then "Unknown" else "Empty"))])])]
  have recovers : Recovers quorums n started ⟨epoch, epoch, [], loss⟩ [] [] [] := by
    constructor <;> simp [started, event, object, zeroZxid, Core.Zxid.zxid, Zxid.of, last, Zxid.zero]
    exact ⟨by simp, by rintro rfl; simp, survives, by simp⟩
  have moves := Moves.restart (config n) started _ _ _ _ (settings n)
    (.inr ⟨by simp, ⟨_, .head _, List.nil_prefix⟩, by simp [last, Zxid.zero]⟩) recovers
    (fun _ => by constructor <;> simp [started]) ⟨n, _, .head _, List.prefix_rfl⟩
  (r.move n _ moves (by simp [Server.afterStep, Host.restart]) (fun k mine => mine ▸ r.down k)
    (fun k mine => mine ▸ r.up k)).drain n

/-- A client submits a transaction to server `n`. -/
def Run.submit (r : Run) (n : Int) (transaction : String) : Run :=
  r.report n (event "Submitted" [("transaction", .string transaction)])
    (.other (by simp [event, object]) (by simp [IsBlankVote, event, object]))

/-- The leader `n` proposes the first entry, which records the voters. -/
def Run.logVoters (r : Run) (n : Int) (transaction : String) : Run :=
  r.report n (event "Submitted" [("transaction", .string transaction), ("configuration", ensemble)])
    (.other (by simp) (by simp [IsBlankVote])) (fixed := by constructor <;> simp [ensemble])

/-- Server `n` receives a forged vote for `leader` from each voter. An observer or a server with a lost disk takes no
part in elections, so for it the voters claim that they already lead or follow. -/
def Run.receiveVotes (r : Run) (n leader : Int) : Run := voters.foldl (init := r) fun r voter =>
  let vote := object [("leader", .number leader), ("zxid", Core.Zxid.zxid 99 1), ("peerEpoch", .number 99)]
  let state :=
    if n ∈ voters ∧ (r.host n).disk.loss = none then "LOOKING" else if voter = leader then "LEADING" else "FOLLOWING"
  let notification := object [("state", .string state), ("round", (r.world n).peer.get "round"), ("vote", vote)]
  r.report n (event "Notified" [("from", .number voter), ("notification", notification)])
    (.other (by simp [event, object])
      (by simp [IsBlankVote, event, object, notification, vote, Core.Zxid.zxid, Zxid.of, Zxid.zero]))

/-- Server `n` receives the votes for `leader`, and then stops waiting for a better vote. -/
def Run.elect (r : Run) (n leader : Int) : Run :=
  (r.receiveVotes n leader).report n (event "TimerFired" [("timer", .string "election.finalize")])
    (.other (by simp) (by simp [IsBlankVote]))

/-- The learner opens its end of an unused connection. -/
def Run.dial (r : Run) (k : Connection) : Run :=
  match sent : (r.host k.learner).sentUp k, received : (r.host k.learner).receivedDown k,
    closed : (r.host k.learner).uplink with
  | [], [], none =>
    r.report k.learner (linkEvent "Connected" "leader" k.leader) (.dialed k linkEvent_concerns rfl sent received closed)
  | _, _, _ => r

/-- The leader opens its end of an unused connection. -/
def Run.accept (r : Run) (k : Connection) : Run :=
  match sent : (r.host k.leader).sentDown k, received : (r.host k.leader).receivedUp k with
  | [], [] =>
    r.report k.leader (linkEvent "Connected" "learner" k.learner) (.accepted k linkEvent_concerns rfl sent received)
  | _, _ => r

/-- All writes of server `n` become durable. The scenario uses fewer than 1000 tokens. -/
def Run.persist (r : Run) (n : Int) : Run :=
  r.report n (event "Persisted" [("token", .number 1000)]) (.persisted (by simp [event, object]))

/-- A host that receives the next packet still has a prefix of what the other end has sent. -/
theorem push_next {received : Transcripts} (sent : Transcripts) {k packet} (old : received k <+: sent k)
    (next : (sent k)[(received k).length]? = some packet) (j) :
    received.push k packet j = received j ∨ received.push k packet j <+: sent j := by
  by_cases same : j = k
  · obtain ⟨rest, all⟩ := old
    rw [← all] at next
    obtain ⟨later, rfl⟩ : ∃ later, rest = packet :: later := by
      simpa [← List.head?_eq_getElem?, List.head?_eq_some_iff, List.getElem?_append_right] using next
    exact .inr ⟨later, by simpa [same, Transcripts.push] using all⟩
  · exact .inl (if_neg same)

/-- The learner receives the next message from the leader. To SNAP, its host adds the configuration in the snapshot. -/
def Run.receiveDown (r : Run) (k : Connection) : Run :=
  match next : ((r.host k.leader).sentDown k)[((r.host k.learner).receivedDown k).length]? with
  | none => r
  | some ⟨sent, state⟩ =>
    if isOpen : (r.host k.learner).uplink = some k then
      let message := if (sent.get "type").str = "SNAP" then sent.set "configuration" (configurationIn state) else sent
      r.report k.learner (linkEvent "Received" "leader" k.leader message)
        (.fromLeader k sent state linkEvent_concerns isOpen (by simp +contextual [message]))
        (down := push_next (fun j => (r.host j.leader).sentDown j) (r.down k) next)
        (fixed := by constructor <;> simp +contextual [message, configurationIn_keeps])
    else r

/-- The leader receives the next message from the learner. -/
def Run.receiveUp (r : Run) (k : Connection) : Run :=
  match next : ((r.host k.learner).sentUp k)[((r.host k.leader).receivedUp k).length]? with
  | none => r
  | some packet =>
    if isOpen : (r.host k.leader).downlink k.learner = some k ∧ (packet.message.get "type").str ≠ "SNAP" then
      r.report k.leader (linkEvent "Received" "learner" k.learner packet.message)
        (.fromLearner k packet.state linkEvent_concerns isOpen.1) (fixed := by constructor <;> simp [isOpen.2])
        (up := by rw [linkEvent_message]; exact push_next (fun j => (r.host j.learner).sentUp j) (r.up k) next)
    else r

/-- The servers on these connections complete their writes and exchange messages. Twelve rounds are enough here. -/
def Run.exchange (r : Run) (connections : List Connection) : Run :=
  let round (r : Run) := connections.foldl (init := r) fun r k =>
    r.persist k.learner |>.persist k.leader |>.receiveDown k |>.receiveUp k
  Nat.repeat round 12 r

/-- Server `n` restarts, and wins an election. -/
def Run.lead (r : Run) (n : Int) : Run := r.restart n |>.elect n n

/-- The learner elects the leader, connects to it, and synchronizes. -/
def Run.follow (r : Run) (k : Connection) : Run := r.elect k.learner k.leader |>.dial k |>.accept k |>.exchange [k]

/-- The learner restarts, and then follows the leader. -/
def Run.join (r : Run) (k : Connection) : Run := r.restart k.learner |>.follow k

/-! ## The scenario -/

/-- A connection from the learner to the leader. `serial` distinguishes a later one between the same servers. -/
def link (learner leader : Int) (serial : Int := 0) : Connection := { learner, leader, serial }

/-- Two leaders broadcast four transactions, one of which is lost. -/
def synchronized : Run := Run.initial
  -- Server 1 leads epoch 1, and servers 2 and 3 follow it.
  |>.lead 1 |>.join (link 2 1) |>.join (link 3 1)
  -- All three servers deliver a, which records the voters.
  |>.logVoters 1 "a" |>.exchange [link 2 1, link 3 1]
  -- Server 1 broadcasts and logs b, but no follower receives it.
  |>.submit 1 "b"
  -- Server 2 leads epoch 2. Server 3 has the same log, and gets a DIFF.
  |>.lead 2 |>.join (link 3 2)
  -- Server 1 gets a TRUNC, which removes b.
  |>.join (link 1 2)
  -- Servers 1 and 2 deliver c and d while server 3 is partitioned.
  |>.submit 2 "c" |>.submit 2 "d" |>.exchange [link 1 2]
  -- Server 3 reconnects. It has missed two entries, so it gets a SNAP.
  |>.join (link 3 2 (serial := 1))

/-- Server 2 broadcasts e. Server 1 receives it and starts to write it. -/
def beforeCrash : Run := synchronized |>.submit 2 "e" |>.receiveDown (link 1 2)

/-- Server 1 crashes and loses that write. It loads a snapshot with a, and applies c from its log. -/
def afterCrash : Run := beforeCrash.restart 1 (lost := 1) (inSnapshot := 1) (replayed := 1)

/-- All four servers follow server 2. -/
def beforeLoss : Run := afterCrash
  -- Server 4 joins as an observer, while e is not yet committed.
  |>.join (link 4 2)
  -- Server 1 reconnects, and all four servers deliver e.
  |>.follow (link 1 2 (serial := 1)) |>.exchange [link 1 2 (serial := 1), link 3 2 (serial := 1), link 4 2]

/-- Server 3 acknowledges f, and its disk is wiped while that ACK is in flight. The leader then counts the ACK. -/
def afterLoss : Run := beforeLoss
  |>.submit 2 "f" |>.persist 2 |>.receiveDown (link 3 2 (serial := 1)) |>.persist 3
  |>.loseDisk 3 (.wiped (survivor := 2)) |>.receiveUp (link 3 2 (serial := 1))

/-- Server 3 reconnects, and waits at the fence. -/
def atFence : Run := afterLoss.follow (link 3 2 (serial := 2))

/-- The whole scenario. -/
def scenario : Run := atFence
  -- Servers 1 and 2 commit the fresh entry g, so the leader repairs server 3.
  |>.submit 2 "g" |>.exchange [link 1 2 (serial := 1), link 3 2 (serial := 2), link 4 2]
  -- Server 1 finds damage, but keeps its epochs. Its fresh entry h needs the ACK of the repaired server 3.
  |>.loseDisk 1 .damaged (epoch := 2) |>.follow (link 1 2 (serial := 2))
  |>.submit 2 "h" |>.exchange [link 1 2 (serial := 2), link 3 2 (serial := 2), link 4 2]

/-- The scenario meets the assumptions of `Always`, so both theorems apply to it. -/
def IsReachable : Prop := AreValid quorums ∧ Reachable quorums scenario.world

theorem isReachable : IsReachable := ⟨areValid, scenario.reachable⟩

/-! ## What has happened in the scenario -/

/-- The transaction of an entry. -/
def transactionOf (entry : V) : String := (entry.get "transaction").str

/-- The type of the leader's second message, which follows LEADERINFO and selects the mode of synchronization. -/
def Run.mode (r : Run) (k : Connection) : Option String :=
  ((r.host k.leader).sentDown k)[1]?.map fun packet => (packet.message.get "type").str

/-- For each proposal of server `n`: its epoch, its transaction, and the transactions that `n` had delivered by then. -/
def Run.proposals (r : Run) (n : Int) : List (Int × String × List String) :=
  (r.host n).proposals.map fun { entry, state } => (epochOf entry, transactionOf entry, state.map transactionOf)

-- Before the crash, all three voters have the same state, which has entries of both epochs.
#guard voters.all fun n => (synchronized.host n).state.map transactionOf = ["a", "c", "d"]

-- Server 1 has logged e in an unsynced write, and the crash loses that write.
#guard (beforeCrash.host 1).unsynced.length = 1
#guard [beforeCrash, afterCrash].map (fun r => (r.host 1).disk.log.map transactionOf) =
  [["a", "c", "d", "e"], ["a", "c", "d"]]

-- The restart has restored a and c. The core's log begins after the snapshot, which ends with the zxid of a.
#guard (afterCrash.host 1).state.map transactionOf = ["a", "c"]
#guard Zxid.of (((afterCrash.world 1).peer.get "history").get "base") = ⟨1, 1⟩

-- Reconfiguration is enabled, so each server has the configuration of a, from its log or from a snapshot.
#guard voters.all fun n =>
  Zxid.of ((((scenario.world n).peer.get "configuration").get "committed").get "version") = ⟨1, 1⟩

-- Server 4 observes, and has received e in an INFORM.
#guard (((scenario.world 4).peer.get "role").get "kind").str = "Observing"
#guard ((scenario.host 4).receivedDown (link 4 2)).any fun packet => (packet.message.get "type").str = "INFORM"

-- The leader has delivered f, although only its own disk has that entry now.
#guard (afterLoss.host 2).state.map transactionOf = ["a", "c", "d", "e", "f"]
#guard voters.map (fun n => (afterLoss.host n).disk.log.length) = [4, 5, 0]

-- The leader has received server 3's ACKEPOCH, but sends SNAP only after the fresh entry.
#guard ((atFence.host 2).receivedUp (link 3 2 (serial := 2))).any fun packet =>
  (packet.message.get "type").str = "ACKEPOCH"
#guard [atFence, scenario].map (·.mode (link 3 2 (serial := 2))) = [none, some "SNAP"]

-- Both disks are repaired. The voters and the observer end with the same state.
#guard scenario.mode (link 1 2 (serial := 2)) = some "SNAP" ∧ voters.all fun n => (scenario.host n).disk.loss = none
#guard (4 :: voters).all fun n => (scenario.host n).state.map transactionOf = ["a", "c", "d", "e", "f", "g", "h"]

-- Server 2 has used all three modes of synchronization.
#guard [link 3 2, link 1 2, link 3 2 (serial := 1)].map scenario.mode = [some "DIFF", some "TRUNC", some "SNAP"]

-- Two primaries have broadcast several entries each, so the hypotheses of local primary order occur. Server 2 had
-- delivered a, from the earlier primary, before it broadcast c. So the hypotheses of primary integrity occur too.
#guard voters.map beforeLoss.proposals =
  [[(1, "a", []), (1, "b", ["a"])], [(2, "c", ["a"]), (2, "d", ["a"]), (2, "e", ["a", "c", "d"])], []]

-- Server 1 has broadcast b, but no server has ever delivered it.
#guard (4 :: voters).all fun n => (scenario.host n).states.all fun state => "b" ∉ state.map transactionOf

end Ensemble.Witness
