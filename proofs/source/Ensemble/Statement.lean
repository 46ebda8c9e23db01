import Source.Core
/-!
# The theorem: servers that run `step` never apply conflicting histories

Take any number of servers that run the function `step` of src/core. Let them crash, restart, lose connections and
disks, and change their voters by reconfiguration. Look at any two servers at any two moments, and list the transactions
that each has applied. **Then one list is a prefix of the other.** For example, if one server has ever applied [a, b],
no server ever applies [a, c] or [b].

Lean checks the proof, so you need not read it. You must read this file instead, because the theorem means only what is
written here. You also trust the translation from TypeScript, whose assumptions are in Source/Js.lean.

`step` only computes. Its caller, the *host*, owns the disk, the connections and the application's state machine. Most
of this file describes what a host may do. For the claim alone, read `Safe` at the end.

**The theorem assumes** that every server runs this core, that the ensemble starts empty or from one common history, and
that only reconfiguration changes the voters (`MayList`, `MayDisable`). A server that loses synced data must know it.
Neither the votes that it receives nor its operator may tell a wiped or joining server that the ensemble is new
(rule 8). The theorem does not say that the ensemble makes progress, or that the rest of src is such a host.

Comments marked **Rule 1** to **Rule 8** match the caller's contract in src/core/contract.md. The file has six sections:

1. Logs, zxids and voters
2. What a host stores
3. How a host executes effects (rules 3, 4, 6 and 7)
4. Which events a host may report (rules 1, 3, 4, 5, 7 and 8)
5. How an ensemble runs (rules 1, 2, 5 and 8)
6. The theorem

If you know Raft: an *epoch* is a term, to *deliver* an entry is to apply it, and the message SNAP is InstallSnapshot.
The word *state* always means that of the state machine. The state of the core is called `peer`. A real application may
apply an entry some time after its delivery, and the claims cover that too (`Host.MayApply`).
The names that begin with `Core` are translated from src/core.

## How to read Lean

| Lean | means |
|---|---|
| `f a b` | the call `f(a, b)` |
| `V` | any JavaScript value |
| `(event.get "kind").str` | `event.kind`, read as a string. `.int`, `.bool` and `.list` read the other types. |
| `{ host with state := s }` | `{ ...host, state: s }` |
| `⟨a, b⟩`, and `{}` | a record with its fields in the order of their declaration, and one with the default values |
| `pair.1`, and `pair.2` | the two parts of a pair |
| `fun x => x + 1`, or `(· + 1)` | `(x) => x + 1` |
| `x :: a`, and `a ++ b` | `[x, ...a]`, and `[...a, ...b]` |
| `a <+: b` | the list `a` is a prefix of the list `b`, or equal to it |
| `a.Sublist b` | `a` is `b` with any of its elements left out |
| `some x`, and `none` | an optional value that is present, and one that is absent. `filter` can make it absent. |
| `∀ x ∈ optional` | for the value `x`, if it is present |
| `.of value` | `Zxid.of value`, if a `Zxid` is expected there. Lean fills in the type before a leading dot. |
| `def`, `abbrev` | a definition. `(a b : Int)` declares two integers, and `match` is a `switch`. |
| `∀`, `∃`, `∈`, `∉`, `∧`, `∨`, `¬` | for all, there is, is in, is not in, and, or, not |
| `A → B → C` | if A and B, then C. Between types, it is a function from A and B to C. |
| `Prop` | a statement, which is true or false |
| `structure` | a record. If it is a `Prop`, all its fields must be true. |
| `inductive` | a union with one case per bar. If it is a `Prop`, it is true only in the listed cases. |
-/

namespace Ensemble

/-! ## 1. Logs, zxids and voters -/

/-- The id of a transaction: the epoch of the leader that proposed it, and a counter within that epoch. -/
structure Zxid where
  (epoch counter : Int)
  deriving DecidableEq

/-- Reads a zxid of the core. -/
def Zxid.of (value : V) : Zxid := ⟨(value.get "epoch").int, (value.get "counter").int⟩

/-- The zxid before the first transaction. -/
def Zxid.zero : Zxid := ⟨0, 0⟩

-- Zxids are ordered by epoch, and then by counter. The last two lines let Lean evaluate these comparisons.
instance : LT Zxid := ⟨fun a b => a.epoch < b.epoch ∨ (a.epoch = b.epoch ∧ a.counter < b.counter)⟩
instance : LE Zxid := ⟨fun a b => a.epoch < b.epoch ∨ (a.epoch = b.epoch ∧ a.counter ≤ b.counter)⟩
instance (a b : Zxid) : Decidable (a < b) := inferInstanceAs (Decidable (_ ∨ _))
instance (a b : Zxid) : Decidable (a ≤ b) := inferInstanceAs (Decidable (_ ∨ _))

/--
A list of entries, oldest first. An entry is the core's object `{ zxid, transaction }`, so two entries are equal only if
their transactions are equal too.

The state of a state machine is also a `Log`: the entries that it has applied. A deterministic application computes its
real state from that list. A snapshot is a copy of a state, so it is a `Log` as well.
-/
abbrev Log := List V

def zxidOf (entry : V) : Zxid := .of (entry.get "zxid")

/-- The zxid of the last entry, or zero if the log is empty. -/
def last (log : Log) : Zxid := (log.getLast?.map zxidOf).getD .zero

/-- The log up to and including the zxid. -/
def upTo (zxid : Zxid) (log : Log) : Log := log.takeWhile (zxidOf · ≤ zxid)

/-- Each zxid in the log is greater than zero, and greater than the one before it. -/
def Sorted (log : Log) : Prop := (Zxid.zero :: log.map zxidOf).Pairwise (· < ·)

/-- The entry is a reconfiguration, so it also has the field `configuration`. As in Raft, a server takes its voters
from the last such entry in its log, committed or not. Without one, it takes them from zoo.cfg, its settings. -/
def isReconfiguration (entry : V) : Bool := !(entry.get "configuration").isUndefined

/-- The voters that a reconfiguration names, as a `QuorumSystem` of quorum.ts: majorities, or weighted groups. -/
def quorumsOf (entry : V) : V := (entry.get "configuration").get "quorums"

def lastReconfiguration (log : Log) : Option V := (log.filter isReconfiguration).getLast?

/-- The quorums of the last reconfiguration in the log, or `first` if it has none. -/
def quorumsAfter (first : V) (log : Log) : V := ((lastReconfiguration log).map quorumsOf).getD first

/-- The quorums are well formed, as their type in TypeScript demands. -/
structure AreValid (quorums : V) : Prop where
  ids : ∀ voter ∈ Core.Quorum.votersOf quorums, voter = .number voter.int
  /-- No voter is listed twice. -/
  distinct : (Core.Quorum.votersOf quorums).Nodup
  /-- If the quorums are weighted groups, no weight is negative. -/
  weights : ∀ group ∈ (quorums.get "groups").list, ∀ member ∈ (group.get "members").list, 0 ≤ (member.get "weight").int

/-- The quorums in a server's zoo.cfg. `config` is its `CoreConfig`. -/
def listedIn (config : V) : V := (config.get "ensemble").get "quorums"

abbrev AllowsReconfiguration (config : V) : Prop := (config.get "reconfiguration").str = "Enabled"

/-! ## 2. What a host stores -/

/-- Why a server must not trust its disk. -/
inductive Loss
  /-- The server has found damage, so it knows that it is not new. This case also covers an empty disk under
  `db.autocreate=false`, with which the server never takes the ensemble for a new one. -/
  | damaged
  /-- The disk is empty, because it was wiped, or because the server joins an existing ensemble. `survivor` is another
  voter in its zoo.cfg, whose votes show that it must not start an ensemble. The server does not know which one. -/
  | empty (survivor : Int)

/-- The content of a disk. A real host replaces an applied prefix of `log` with a snapshot. Here, `log` keeps it. -/
structure Disk where
  /-- The highest epoch that the server has promised to follow. -/
  acceptedEpoch : Int
  /-- The last epoch whose history the server has adopted. -/
  currentEpoch : Int
  log : Log
  /-- Present from a loss until its *repair*, which is the next write of `currentEpoch`. -/
  loss : Option Loss

/--
A TCP connection between two servers, given by their ids. The learner, which is a follower or an observer, has opened it
to a server that it takes for the leader. `serial` distinguishes the connections between the same two servers.
-/
structure Connection where
  (learner leader serial : Int)
  deriving DecidableEq

/--
A message on a connection, with the state of its sender's state machine at the time of sending. The receiver uses that
state only if the message is SNAP. The core's SNAP has just a zxid, and the host must attach the snapshot.
-/
structure Packet where
  message : V
  state : Log

/-- For each connection, a list of packets, oldest first. -/
abbrev Transcripts := Connection → List Packet

/-- Adds a packet to the list of one connection. -/
def Transcripts.push (all : Transcripts) (connection : Connection) (packet : Packet) : Transcripts :=
  fun each => if each = connection then all connection ++ [packet] else all each

/-- An entry that a leader has proposed, and the state of the leader's state machine at that time. -/
structure Proposal where
  entry : V
  state : Log

/-- Everything around the core of one server. The values after `:=` describe it before its first start. -/
structure Host where
  /-- The `CoreConfig` of the running process. -/
  config : V := .undefined
  /-- The disk as it will be once all writes are durable. -/
  disk : Disk
  /-- The writes that the host has not yet reported as durable, newest first. Each has its token, and the disk as it
  was before that write. -/
  unsynced : List (Int × Disk) := []
  /-- The state machine, with every entry that the core has delivered so far. -/
  state : Log := []
  /-- The snapshot that came with the last SNAP. -/
  snapshot : Log := []
  /-- The open connection to a leader, if there is one. -/
  uplink : Option Connection := none
  /-- For each server id, the open connection from that learner, if there is one. -/
  downlink : Int → Option Connection := fun _ => none
  -- The remaining fields exist only for the theorem. They record the past, so a crash does not erase them.
  /-- All packets so far that the host has exchanged as a learner. "Up" is the direction toward the leader. -/
  (sentUp receivedDown : Transcripts := fun _ => [])
  /-- All packets so far that the host has exchanged as a leader. -/
  (sentDown receivedUp : Transcripts := fun _ => [])
  /-- Every state that the state machine has had since the first start. The theorem is about this list. -/
  states : List Log := []
  /-- Every proposal that the server has ever made, oldest first. -/
  proposals : List Proposal := []

/-- The entries that the server has proposed as a leader, oldest first. -/
def Host.broadcasts (host : Host) : List V := host.proposals.map (·.entry)

/-! ## 3. How a host executes effects -/

/-- A change of the disk. -/
inductive Write
  | accepted (epoch : Int) -- sets acceptedEpoch
  | current (epoch : Int) -- sets currentEpoch
  | append (entry : V)
  | truncate (zxid : Zxid)
  | snapshot (zxid : Zxid) (entries : Log) -- replaces the log with the snapshot from SNAP, followed by the entries

/--
Reads the field `durable` of a `Persist` effect. An `Append` becomes one write per entry, so a crash can keep only its
first entries.
-/
def Write.of (durable : V) : List Write :=
  let kind := (durable.get "kind").str
  if kind = "AcceptedEpoch" then [.accepted (durable.get "epoch").int]
  else if kind = "CurrentEpoch" then [.current (durable.get "epoch").int]
  else if kind = "Append" then (durable.get "entries").list.map .append
  else if kind = "Truncate" then [.truncate (.of (durable.get "zxid"))]
  else if kind = "Snapshot" then [.snapshot (.of (durable.get "zxid")) (durable.get "entries").list]
  else []

/-- The effects that can affect safety. `id` is the id of the other server. -/
inductive Effect
  | write (token : Int) (write : Write)
  | toLeader (id : Int) (message : V)
  | toLearner (id : Int) (message : V)
  | closeLeader (id : Int)
  | closeLearner (id : Int)
  | deliver (entry : V)
  | install (zxid : Zxid)
  | proposed (entry : V)
  | sendLog (id : Int) (start stop : Zxid)

/--
Reads an effect of src/core/effect.ts, and drops the other kinds. Timers, `Notify`, `Connect` and `SeekLog` only ask for
an event, and section 4 allows those events even without a request. The remaining kinds only inform the application.
That includes `Fatal`, so the theorem holds whether or not the host then stops.
-/
def Effect.of (effect : V) : List Effect :=
  let kind := (effect.get "kind").str
  let isUp := (effect.get "side").str = "leader"
  if kind = "Persist" then (Write.of (effect.get "durable")).map (.write (effect.get "token").int)
  else if kind = "Send" then
    [(if isUp then Effect.toLeader else .toLearner) (effect.get "to").int (effect.get "message")]
  else if kind = "Disconnect" then [(if isUp then Effect.closeLeader else .closeLearner) (effect.get "from").int]
  else if kind = "Deliver" then [.deliver (effect.get "entry")]
  else if kind = "InstallSnapshot" then [.install (.of (effect.get "zxid"))]
  else if kind = "Proposed" then [.proposed (effect.get "entry")]
  else if kind = "SendLog" then
    [.sendLog (effect.get "to").int (.of ((effect.get "range").get "after")) (.of ((effect.get "range").get "upTo"))]
  else []

/-- The host's disk after a write. -/
def Host.written (host : Host) : Write → Disk
  | .accepted epoch => { host.disk with acceptedEpoch := epoch }
  | .current epoch => { host.disk with currentEpoch := epoch, loss := none }
  | .append entry => { host.disk with log := host.disk.log ++ [entry] }
  | .truncate zxid => { host.disk with log := upTo zxid host.disk.log }
  | .snapshot _ entries => { host.disk with log := host.snapshot ++ entries }

/-- The host after it has executed an effect. It checks nothing, so only the core can prevent a wrong effect. -/
def Host.run (host : Host) : Effect → Host
  -- **Rule 3: writes.** The write starts. The host does not wait for it.
  | .write token write => { host with disk := host.written write, unsynced := (token, host.disk) :: host.unsynced }
  -- **Rule 4: connections.** The host sends a message at once. Without an open connection, it drops the message.
  | .toLeader id message => match host.uplink.filter (·.leader = id) with
    | some connection => { host with sentUp := host.sentUp.push connection ⟨message, host.state⟩ }
    | none => host
  | .toLearner id message => match host.downlink id with
    | some connection => { host with sentDown := host.sentDown.push connection ⟨message, host.state⟩ }
    | none => host
  -- The host closes only its own end. The other end may notice that later, or never.
  | .closeLeader id => { host with uplink := host.uplink.filter (·.leader ≠ id) }
  | .closeLearner id => { host with downlink := fun each => if each = id then none else host.downlink each }
  -- **Rule 6: the state machine.** Only these two effects and a restart change it. Each new state is recorded.
  | .deliver entry => { host with state := host.state ++ [entry], states := (host.state ++ [entry]) :: host.states }
  | .install _ => { host with state := host.snapshot, states := host.snapshot :: host.states }
  | .proposed entry => { host with proposals := host.proposals ++ [⟨entry, host.state⟩] }
  -- `SendLog` changes nothing itself. `Moves.effect` replaces it with the messages of `Host.expand`.
  | .sendLog .. => host

/--
**Rule 6: the state machine.** The application may postpone deliveries, and apply them later in their order. It then
holds only a prefix of `host.state`. So these are all the states that it can ever have had. SNAP still carries the whole
of `host.state`.
-/
def Host.MayApply (host : Host) (applied : Log) : Prop := ∃ state ∈ [] :: host.states, applied <+: state

/-- A PROPOSAL and a COMMIT for each entry. -/
def withCommits (entries : Log) : List V := entries.flatMap fun entry =>
  [(V.empty.set "type" (.string "PROPOSAL")).set "entry" entry,
    (V.empty.set "type" (.string "COMMIT")).set "zxid" (entry.get "zxid")]

/-- **Rule 7: the log on disk.** On `SendLog`, the host sends the entries of its log after `start`, up to `stop`. -/
def Host.expand (host : Host) : Effect → List Effect
  | .sendLog id start stop =>
    (withCommits ((upTo stop host.disk.log).drop (upTo start host.disk.log).length)).map (.toLearner id)
  | _ => []

/-! ## 4. Which events a host may report -/

/-- The event has this kind. It is about the connection to the server `id`, whose role is `side`. -/
def Concerns (event : V) (kind side : String) (id : Int) : Prop :=
  (event.get "kind").str = kind ∧ (event.get "side").str = side ∧ (event.get "from").int = id

/--
The event is a *blank* vote of the server `id`, such as the voters of a new ensemble send to each other. The sender is
still electing a leader, and reports neither a transaction nor damage, for which the epoch -2 stands. With
reconfiguration, the vote also lists the same voters as the receiver's zoo.cfg. That list is the `hint`, which the core
ignores if it is absent or has a negative version.
-/
def IsBlankVote (config event : V) (id : Int) : Prop :=
  let vote := (event.get "notification").get "vote"
  let hint := (event.get "notification").get "configuration"
  (event.get "kind").str = "Notified" ∧ (event.get "from").int = id ∧
    ((event.get "notification").get "state").str = "LOOKING" ∧
    Zxid.of (vote.get "zxid") = .zero ∧ (vote.get "peerEpoch").int ≠ -2 ∧
    (AllowsReconfiguration config → hint ≠ .undefined → .zero ≤ Zxid.of (hint.get "version") →
      Core.Quorum.areSame (hint.get "quorums") (listedIn config))

/-- The host has read this configuration from a state. It is the last one there, and its version is its entry's zxid. -/
def IsReadFrom (state : Log) (configuration : V) : Prop :=
  match lastReconfiguration state with
  | some entry => configuration.get "quorums" = quorumsOf entry ∧ Zxid.of (configuration.get "version") = zxidOf entry
  | none => configuration = .undefined

/--
`host.MayReport self event next`: the host of the server `self` may pass the event of src/core/event.ts to `step`, and
it then becomes `next`. Read a case `| name x : A → B → C` as: for any `x`, if A and B hold, then C is allowed. A field
of the event that a case does not mention can have any value.
-/
inductive Host.MayReport (host : Host) (self : Int) (event : V) : Host → Prop
  /-- Clocks may be wrong, clients may submit any transaction or any well-formed configuration, and votes may be lost,
  duplicated or even forged. The election can therefore choose any leader, or several at once.

  **Rule 8: lost disks.** There is one condition. An empty server that gets blank votes from all other voters concludes
  that the ensemble is new. So until its repair, it must get no blank vote from its survivor, not even an old one. This
  excludes wiping all voters, wiping a server before the first transaction, and joiners that list only each other.
  docs/data-directory.md says which voters can be survivors. -/
  | other :
    (event.get "kind").str ∈ ["Notified", "TimerFired", "Submitted", "Progressed", "Polled", "Resigned"] →
    (∀ survivor, host.disk.loss = some (.empty survivor) → ¬IsBlankVote host.config event survivor) →
    (isReconfiguration event → AreValid (quorumsOf event)) →
    host.MayReport self event host
  /-- **Rule 3: writes.** `Persisted` promises that the writes up to its token are durable. Only those with a greater
  token stay in `unsynced`. Tokens increase, as `ConsecutiveTokens` in section 6 says. -/
  | persisted :
    (event.get "kind").str = "Persisted" →
    host.MayReport self event { host with
      unsynced := host.unsynced.filter fun write => (event.get "token").int < write.1 }
  /-- **Rule 7: the log on disk.** If the host answers `isWhole`, then `range.after` must be zero or the zxid of an
  entry in its log. It may always answer that it lacks the range. Here the log is always complete, so a real host must
  also check that no snapshot has replaced an entry of the range. -/
  | sought :
    (event.get "kind").str = "LogSought" →
    (((event.get "found").get "isWhole").bool →
      ∃ part, part <+: host.disk.log ∧ last part = .of ((event.get "range").get "after")) →
    host.MayReport self event host
  /-- **Rule 4: connections.** The host may report a connection to a leader if it has not used that connection before,
  and no connection to a leader is open. The core need not have asked for it. -/
  | dialed connection :
    Concerns event "Connected" "leader" connection.leader → connection.learner = self →
    host.sentUp connection = [] → host.receivedDown connection = [] → host.uplink = none →
    host.MayReport self event { host with uplink := some connection }
  /-- The host may report an unused connection from a learner at any time. It replaces that learner's old connection. -/
  | accepted connection :
    Concerns event "Connected" "learner" connection.learner → connection.leader = self →
    host.sentDown connection = [] → host.receivedUp connection = [] →
    host.MayReport self event { host with
      downlink := fun each => if each = connection.learner then some connection else host.downlink each }
  /-- The host may report a lost connection at any time. It then closes its end of the connection to that leader. -/
  | lostLeader id :
    Concerns event "Disconnected" "leader" id →
    host.MayReport self event (host.run (.closeLeader id))
  /-- The same for the connection from a learner. -/
  | lostLearner id :
    Concerns event "Disconnected" "learner" id →
    host.MayReport self event (host.run (.closeLearner id))
  /-- The host reports a message from a leader only on the open connection. If it is SNAP, the host keeps the attached
  state. `Moves.event` in section 5 adds that the leader must have sent this message and this state.

  **Rule 5: messages.** With reconfiguration, the host adds one field to SNAP: the `configuration` in the snapshot. -/
  | fromLeader connection message state :
    Concerns event "Received" "leader" connection.leader → host.uplink = some connection →
    (∀ field, field ≠ "configuration" → message.get field = (event.get "message").get field) →
    (AllowsReconfiguration host.config → ((event.get "message").get "type").str = "SNAP" →
      IsReadFrom state ((event.get "message").get "configuration")) →
    host.MayReport self event { host with
      receivedDown := host.receivedDown.push connection ⟨message, state⟩
      snapshot := if ((event.get "message").get "type").str = "SNAP" then state else host.snapshot }
  /-- The same for a message from a learner. The host ignores the attached state. -/
  | fromLearner connection state :
    Concerns event "Received" "learner" connection.learner → host.downlink connection.learner = some connection →
    host.MayReport self event { host with receivedUp := host.receivedUp.push connection ⟨event.get "message", state⟩ }

/-- The disk after all writes, and the disk before each unsynced write. -/
def Host.disks (host : Host) : List Disk := host.disk :: host.unsynced.map (·.2)

/--
**Rule 3: writes.** A crash may leave this disk. It keeps the synced writes and any number of the oldest unsynced ones,
which gives one of `host.disks`. It may also stop a truncation halfway. For example, truncating [a, b, c] to [a] may
leave [a, b], but never [a, c]. `longer` and `shorter` are the logs before and after that truncation. Without one, both
are the log of `disk`.
-/
def Host.MayLeave (host : Host) (disk : Disk) : Prop := ∃ shorter longer,
  { disk with log := shorter } ∈ host.disks ∧ { disk with log := longer } ∈ host.disks ∧
  shorter <+: disk.log ∧ disk.log <+: longer

/--
**Rule 8: lost disks.** A crash may also leave a wiped or damaged disk. Its log is any prefix of the old one, usually
the empty one. It may have any epochs that fit this log, so the server may have forgotten its promises too. All that it
has sent can still arrive. This can happen to any number of servers, and again before the repair.
-/
structure Host.MayLose (host : Host) (disk : Disk) : Prop where
  isLost : disk.loss ≠ none
  log : ∃ old ∈ host.disks, disk.log <+: old.log
  epochs : 0 ≤ disk.currentEpoch ∧ disk.currentEpoch ≤ disk.acceptedEpoch ∧ (last disk.log).epoch ≤ disk.acceptedEpoch

/-- The host after a crash and a restart, with these settings, disk and state. All its connections are closed. -/
def Host.restart (host : Host) (config : V) (disk : Disk) (state : Log) : Host := { host with
  config, disk, unsynced := [], state, states := state :: host.states, snapshot := []
  uplink := none, downlink := fun _ => none }

/-- **Rule 8: lost disks.** The server `id` knows of its loss. `reported` is the field `loss` in `Started`. -/
structure KnowsOfLoss (config : V) (id : Int) (reported : V) (loss : Loss) : Prop where
  present : reported ≠ .undefined
  damaged : loss = .damaged → (reported.get "kind").str = "Unknown" ∨ (reported.get "firstStart").str = "Never"
  empty : ∀ survivor, loss = .empty survivor → survivor ≠ id ∧ Core.Quorum.isVoter (listedIn config) survivor
  /-- The operator has not told this server that the ensemble is new. With reconfiguration, that does no harm,
  because the core then waits for all voters anyway. -/
  undeclared : ¬AllowsReconfiguration config → (reported.get "kind").str = "Empty" →
    (reported.get "firstStart").str ≠ "Quorum"

/--
**Rule 1: the start.** The event is `Started`, and it describes the disk truthfully. The log has three parts, any of
which may be empty. The host has loaded a `snapshot`, has then `applied` some entries, and has not applied the `rest`.
-/
structure Recovers (config : V) (id : Int) (event : V) (disk : Disk) (snapshot applied rest : Log) : Prop where
  kind : (event.get "kind").str = "Started"
  log : disk.log = snapshot ++ (applied ++ rest)
  accepted : ((event.get "durable").get "acceptedEpoch").int = disk.acceptedEpoch
  current : ((event.get "durable").get "currentEpoch").int = disk.currentEpoch
  /-- `base` is present, and is the zxid of the snapshot. -/
  base : Zxid.of ((event.get "durable").get "base") = last snapshot ∧ (event.get "durable").get "base" ≠ .undefined
  /-- `entries` is the log after the snapshot, built with `Sequences.fromArray`. -/
  entries : (event.get "durable").get "entries" = Core.Sequence.fromArray (applied ++ rest)
  /-- `delivered ?? 0` counts the applied entries. -/
  delivered : Js.orElse ((event.get "durable").get "delivered") (.number 0) = .number applied.length
  /-- The host reads `configuration` from its state machine, before or after it has applied those entries. -/
  configuration : AllowsReconfiguration config →
    ∃ part, part <+: applied ∧ IsReadFrom (snapshot ++ part) ((event.get "durable").get "configuration")
  /-- The host reports a loss at every start until the repair. -/
  lost : ∀ loss ∈ disk.loss, KnowsOfLoss config id ((event.get "durable").get "loss") loss
  /-- A new server cannot know that it has lost nothing. So it may report `loss` too, until it first adopts an epoch. -/
  intact : disk.loss = none → (event.get "durable").get "loss" ≠ .undefined → disk.currentEpoch = 0

/-! ## 5. How an ensemble runs -/

/-- How an ensemble begins. A new one has the default values, and a restored one has the history of a backup. -/
structure Origin where
  /-- The *founders*: the voters in the first zoo.cfg. -/
  quorums : V
  /-- The entries that the snapshot of `zab restore` stands for. -/
  history : Log := []
  /-- The acceptedEpoch and currentEpoch of each server that has this history. -/
  epoch : Int := 0

structure Origin.IsValid (origin : Origin) : Prop where
  quorums : AreValid origin.quorums
  entries : ∀ entry ∈ origin.history, isReconfiguration entry → AreValid (quorumsOf entry)
  sorted : Sorted origin.history
  epoch : (last origin.history).epoch ≤ origin.epoch

/-- The zoo.cfg has the founders as its voters, in any order. It may have any observers. -/
def Origin.IsListedIn (origin : Origin) (config : V) : Prop := Core.Quorum.areSame (listedIn config) origin.quorums

/--
What the theorem assumes of the `CoreConfig` of the server `id`. `config.rules` must have its default value, because the
translation builds it in. The timeouts and `snapshotSizeFactor` are arbitrary, and reconfiguration may be enabled.
-/
structure Settings (id : Int) (config : V) : Prop where
  /-- Each server knows its own id. -/
  self : (config.get "self").int = id
  quorums : AreValid (listedIn config)
  /-- The version zero marks a configuration that comes from zoo.cfg. -/
  version : AllowsReconfiguration config → Zxid.of ((config.get "ensemble").get "version") = .zero
  /-- The core keeps any number of committed entries in memory, even none. -/
  window : 0 ≤ ((config.get "limits").get "committedWindow").int
  /-- The size of a learner's buffer is a number that JavaScript can represent. -/
  inbox : ((config.get "limits").get "learnerInbox").int < 2 ^ 53

/-- One server: the core inside its host. -/
structure Server where
  hasStarted : Bool := false
  /-- The state of the core. -/
  peer : V := .undefined
  /-- The effects of the last step that the host has not yet executed. -/
  todo : List Effect := []
  host : Host

/-- The server after its host has called `step`. -/
def Server.afterStep (peer event : V) (host : Host) : Server :=
  let result := Core.Peer.step host.config peer event
  { hasStarted := true, host, peer := result.get "state", todo := (result.get "effects").list.flatMap Effect.of }

/-- The server with each id. A server that never starts does nothing, so this covers ensembles of every size. -/
abbrev World := Int → Server

/-- Safety does not rest on heartbeats, or on the FOLLOWERINFO with which a learner begins. This leaves them out. -/
def essential (packets : List Packet) : List Packet :=
  packets.filter fun packet => (packet.message.get "type").str ∉ ["PING", "FOLLOWERINFO"]

/--
**Rule 5: messages.** The host of the server `id` has received only what the other ends have sent, unchanged and in
order. A message can be delayed for any time. The host may add, drop or change the messages that are not essential.
-/
structure Host.HasReceivedInOrder (host : Host) (id : Int) (world : World) : Prop where
  /-- A learner has a prefix of what its leader has sent. So it loses a message only together with all later ones. -/
  fromLeaders : ∀ connection, connection.learner = id →
    essential (host.receivedDown connection) <+: essential ((world connection.leader).host.sentDown connection)
  /-- A leader may have gaps, which `Sublist` allows. For example, it may skip an ACK that the next one covers. -/
  fromLearners : ∀ connection, connection.leader = id →
    (essential (host.receivedUp connection)).Sublist (essential ((world connection.learner).host.sentUp connection))

/--
**Rule 1: the start.** The server may start with the voters that `config` lists. Each server has its own zoo.cfg, which
may differ at each start. But the operator must not edit the voters while the server may still decide by them.
-/
inductive MayList (origin : Origin) (world : World) (server : Server) (disk : Disk) (config : V) : Prop
  | founders : origin.IsListedIn config → MayList origin world server disk config
  /-- A server that joins, or has lost its disk, may list any voters. -/
  | lost : disk.loss ≠ none → MayList origin world server disk config
  | unchanged : server.hasStarted → listedIn config = listedIn server.host.config →
    MayList origin world server disk config
  /-- Any edit is allowed once the log has an entry that a leader proposed after it had delivered a configuration.
  No leader can then truncate that configuration, so the server never returns to its zoo.cfg. -/
  | superseded leader proposal :
    proposal ∈ (world leader).host.proposals → proposal.state.any isReconfiguration → proposal.entry ∈ disk.log →
    MayList origin world server disk config

/--
A server without reconfiguration decides by its zoo.cfg. So while there is such a server, the voters must be fixed:
every zoo.cfg and every reconfiguration so far names the founders. A stopped server counts with its last settings.

This allows an ensemble that enables reconfiguration in a rolling restart, before its first change. It also allows one
that never enables it, because `Safe.disabled` shows that its leaders propose no reconfiguration.
-/
def MayDisable (origin : Origin) (world : World) : Prop :=
  ∀ m, (world m).hasStarted → ¬AllowsReconfiguration (world m).host.config →
  ∀ n, (world n).hasStarted → origin.IsListedIn (world n).host.config ∧
    ∀ entry ∈ origin.history ++ (world n).host.broadcasts,
      isReconfiguration entry → Core.Quorum.areSame (quorumsOf entry) origin.quorums

/-- `Moves origin world id server next`: the server `id`, which is now `server`, can become `next` in one move. -/
inductive Moves (origin : Origin) (world : World) (id : Int) (server : Server) : Server → Prop
  /-- **Rule 2: one step at a time.** The host has executed all earlier effects, and now passes an event to `step`. -/
  | event reported host :
    server.hasStarted → server.todo = [] → server.host.MayReport id reported host → host.HasReceivedInOrder id world →
    Moves origin world id server (.afterStep server.peer reported host)
  /-- The host executes the next effect. Other servers can move between any two effects. -/
  | effect first later :
    server.todo = first :: later →
    Moves origin world id server
      { server with todo := server.host.expand first ++ later, host := server.host.run first }
  /-- Between two steps, the host may call `trimWindow` with any arguments, to evict entries from the core's memory. -/
  | trim weigh maxWeight :
    server.hasStarted → server.todo = [] →
    Moves origin world id server { server with peer := Core.Peer.trimWindow server.peer weigh maxWeight }
  /-- **Rule 1: the start.** The server starts, or it crashes between any two effects and restarts, perhaps with other
  settings. It loses the remaining effects and the state of the core. The restored state machine must be empty, or hold
  a prefix of a state that some server had before this restart. The host ensures this, usually by loading its own
  snapshot. It may also rely on `Safe.olderEpochsAreDelivered`. With `MayLose`, this move is the loss of a disk. -/
  | restart config event disk snapshot applied rest :
    Settings id config → MayList origin world server disk config →
    (server.host.MayLeave disk ∨ server.host.MayLose disk) → Recovers config id event disk snapshot applied rest →
    (∃ other, (world other).host.MayApply (snapshot ++ applied)) →
    Moves origin world id server
      (.afterStep (Core.Peer.initial config) event (server.host.restart config disk (snapshot ++ applied)))

/-- The world in which the server `id` has become `next`. -/
def World.set (world : World) (id : Int) (next : Server) : World := fun each => if each = id then next else world each

/-- A host that has the origin's history on its disk. That history counts as applied, so the claims protect it. -/
def Origin.host (origin : Origin) : Host :=
  { disk := ⟨origin.epoch, origin.epoch, origin.history, none⟩, states := [origin.history] }

/-- The worlds that can occur in an ensemble with this origin. -/
inductive Reachable (origin : Origin) : World → Prop
  /-- At first, no server has started, and all have the same disk. Any of them may lose it at its first start. That is
  how a joiner begins, and a server that has not got the backup: empty, and subject to rule 8. -/
  | initially : Reachable origin fun _ => { host := origin.host }
  /-- Then any server makes any move, as long as JavaScript can represent the length of its log. -/
  | step {world id next} :
    Reachable origin world → Moves origin world id (world id) next → MayDisable origin (world.set id next) →
    next.host.disk.log.length < 2 ^ 53 → Reachable origin (world.set id next)

/-! ## 6. The theorem -/

/-- The property holds in every world that any ensemble can reach. -/
def Always (property : Origin → World → Prop) : Prop :=
  ∀ origin world, origin.IsValid → Reachable origin world → property origin world

/-- The server keeps this state through any crash, unless it awaits its repair. -/
def Host.Keeps (host : Host) (state : Log) : Prop := ∀ disk, host.MayLeave disk → disk.loss = none → state <+: disk.log

/--
The claims. `m` and `n` are any two servers, or the same one. A state machine may return to an earlier state, after a
restart or a SNAP. Nothing is claimed about the states from which an application serves reads.
-/
structure Safe (origin : Origin) (world : World) : Prop where
  /-- Of a state that `m` has ever had and a state that `n` has ever had, one is a prefix of the other. So once any
  server has applied an entry, that entry keeps its position forever, also across crashes and changes of leader. -/
  agreement : ∀ m n a b, (world m).host.MayApply a → (world n).host.MayApply b → a <+: b ∨ b <+: a
  /-- The zxids in each state increase, so no state contains an entry twice. -/
  order : ∀ m state, (world m).host.MayApply state → Sorted state
  /-- Once any server has applied a state beyond the origin's, there is always a quorum that keeps it. Its voters are
  those of that state, or of a later reconfiguration, which need not have committed. For the present voters, take the
  longest applied state, which contains all others. While a whole quorum awaits repair, this claims nothing. -/
  durability : ∀ m state, (world m).host.MayApply state → ¬state <+: origin.history →
    ∃ later isMember, Sorted (state ++ later) ∧ (∀ entry ∈ later, ∃ n, entry ∈ (world n).host.broadcasts) ∧
      Core.Quorum.isQuorum (quorumsAfter origin.quorums (state ++ later)) isMember ∧
      ∀ n, isMember n → (world n).host.Keeps state
  /-- Every server keeps the history with which the ensemble began. -/
  original : ∀ n, (world n).host.Keeps origin.history
  /-- Between two steps, the application holds a prefix of its own server's log, including the unsynced writes. So a
  real host may store a snapshot in place of that prefix, if the snapshot becomes durable only after those writes. -/
  appliedIsLogged : ∀ n applied, (world n).todo = [] → applied <+: (world n).host.state →
    applied <+: (world n).host.disk.log
  /-- If a log has an entry of a later epoch after the prefix `older`, then some server has delivered that prefix. So
  rule 1 allows a host to apply it at a restart. -/
  olderEpochsAreDelivered : ∀ n disk older, (world n).host.MayLeave disk → older <+: disk.log →
    ∀ entry ∈ disk.log, (last older).epoch < (zxidOf entry).epoch → ∃ m, (world m).host.MayApply older
  /-- When the host is about to install or store a snapshot, the effect has the right zxid. Section 3 ignores that zxid,
  but a real host labels its snapshot with it. -/
  snapshotZxid : ∀ n effect later zxid, (world n).todo = effect :: later →
    (effect = .install zxid ∨ ∃ token entries, effect = .write token (.snapshot zxid entries)) →
    zxid = last (world n).host.snapshot
  /-- A leader without reconfiguration proposes none, whatever its clients submit. -/
  disabled : ∀ n entry later, (world n).todo = .proposed entry :: later → isReconfiguration entry →
    AllowsReconfiguration (world n).host.config

/--
**The theorem.** Theorem.lean proves it. Properties.lean states the six delivery properties of the Zab paper under the
same assumptions, among them that a leader has proposed every new entry. Refinement.lean states that the ensemble
follows spec/zab.ts. Witness.lean shows runs that meet the assumptions, deliver entries and change the voters.
-/
def IsSafe : Prop := Always Safe

/-- The tokens of the `Persist` effects in a list. -/
def tokensOf (effects : List V) : List Int :=
  effects.flatMap fun effect => if (effect.get "kind").str = "Persist" then [(effect.get "token").int] else []

/-- The list counts from `first` up to just before `next`. For example, `Counts 4 [4, 5] 6`. -/
def Counts (first : Int) : List Int → Int → Prop
  | [], next => next = first
  | token :: later, next => token = first ∧ Counts (first + 1) later next

def nextTokenOf (peer : V) : Int := (peer.get "nextToken").int

/--
The tokens of a process number its writes from 1, whatever its settings and events. So a host that has completed the
write with some token has completed all writes with lower ones, as rule 3 requires. Tokens.lean proves this.
-/
structure ConsecutiveTokens : Prop where
  initial : ∀ config, nextTokenOf (Core.Peer.initial config) = 1
  step : ∀ config peer event, let result := Core.Peer.step config peer event
    Counts (nextTokenOf peer) (tokensOf (result.get "effects").list) (nextTokenOf (result.get "state"))
  trim : ∀ peer weigh maxWeight, nextTokenOf (Core.Peer.trimWindow peer weigh maxWeight) = nextTokenOf peer

end Ensemble
