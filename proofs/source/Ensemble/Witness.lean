import Ensemble.Refinement
import Source.Values
/-!
# The statement is not vacuous

A theorem about all reachable worlds would say little if no server could ever deliver an entry. This file builds three
runs that meet all assumptions. Servers receive only votes and messages that other cores have sent.

1. Three empty servers found an ensemble. They go through DIFF, TRUNC, SNAP, a lost write and two lost disks, and an
   observer joins. They then add a voter, remove the leader, and commit under a new one.
2. Two servers start from a backup, and repair a third that is empty.
3. An ensemble starts without reconfiguration, and enables it in a rolling restart.

The file uses nothing from the proof. Start with the section "A new ensemble".

Every value of the type `Run` carries a proof that the theorems cover its world. An action checks its preconditions when
it runs, and otherwise leaves the world unchanged, so a scenario needs no proof. The kernel checks that, in
`isReachable`. The `#guard` commands evaluate the scenarios with Lean's interpreter, and check what has happened in
them. Only these commands say that the scenarios are not empty, so they are trusted.

`r` is a run, `n` a server, `h` a host, and `k` and `j` are connections.
-/

namespace Ensemble.Witness

/-! ## Assumptions that Lean can evaluate -/

/-- Compares two values. Lean derives `==` for `V`, but no proof that its result is right. -/
def isSame : V → V → Bool
  | .undefined, .undefined | .array [], .array [] | .object [], .object [] => true
  | .boolean a, .boolean b | .number a, .number b | .string a, .string b => a == b
  | .array (a :: as), .array (b :: bs) => isSame a b && isSame (.array as) (.array bs)
  | .object ((key, a) :: as), .object ((other, b) :: bs) =>
    key == other && isSame a b && isSame (.object as) (.object bs)
  | _, _ => false

theorem isSame_iff {a b : V} : isSame a b ↔ a = b := by
  fun_induction isSame a b
  case case9 a b _ _ _ _ _ _ _ _ =>
    refine ⟨nofun, fun same => ?_⟩
    subst same
    rcases a with _ | _ | _ | _ | (_ | _) | (_ | ⟨⟨_, _⟩, _⟩) <;> exfalso <;> solve_by_elim
  all_goals simp_all

local instance : DecidableEq V := fun _ _ => decidable_of_iff _ isSame_iff

local instance {quorums} : Decidable (AreValid quorums) :=
  decidable_of_iff (_ ∧ _ ∧ _) ⟨fun h => ⟨h.1, h.2.1, h.2.2⟩, fun h => ⟨h.1, h.2, h.3⟩⟩

local instance {n config} : Decidable (Settings n config) := decidable_of_iff (_ ∧ _ ∧ _ ∧ _ ∧ _)
  ⟨fun h => ⟨h.1, h.2.1, h.2.2.1, h.2.2.2.1, h.2.2.2.2⟩, fun h => ⟨h.1, h.2, h.3, h.4, h.5⟩⟩

local instance {config event n} : Decidable (IsBlankVote config event n) := by unfold IsBlankVote; infer_instance

local instance {origin config} : Decidable (Origin.IsListedIn origin config) := inferInstanceAs (Decidable (_ = true))

/-- The survivor on which an empty disk relies. -/
def survivorOf (disk : Disk) : Option Int := if let some (.empty survivor) := disk.loss then survivor else none

/-! ## JavaScript values -/

/-- A JavaScript object with these fields. -/
def object (fields : List (String × V)) : V := fields.foldr (fun (key, value) rest => rest.set key value) .empty

/-- An event of this kind, with these other fields. -/
def event (kind : String) (fields : List (String × V)) : V := object (("kind", .string kind) :: fields)

/-- An event on the connection to the leader or the learner `id`. -/
def linkEvent (kind side : String) (id : Int) (message : V := .undefined) : V :=
  event kind [("side", .string side), ("from", .number id), ("message", message)]

/-- Any majority of the voters is a quorum. -/
def majorityOf (voters : List Int) : V := object [("kind", .string "Majority"), ("voters", .array (voters.map .number))]

/-- A configuration with these voters. Server 5 is always an observer. -/
def ensembleOf (voters : List Int) : V := object [("version", Core.Zxid.zxid 0 0), ("quorums", majorityOf voters),
  ("members", .array ((voters ++ [5]).map fun id => object [("id", .number id)]))]

def founders : List Int := [1, 2, 3]

/-- The settings of server `n`. A leader keeps one committed entry in memory and never sends a DIFF from disk. So a
learner that has missed two entries needs a snapshot. -/
def zooCfg (n : Int) (voters := founders) (reconfiguration := "Enabled") : V := object [
  ("self", .number n), ("reconfiguration", .string reconfiguration), ("ensemble", ensembleOf voters),
  ("timing", object [("minNotificationIntervalMs", .number 200), ("maxNotificationIntervalMs", .number 60000)]),
  ("limits", object [
    ("committedWindow", .number 1), ("learnerInbox", .number 100), ("snapshotSizeFactor", .number (-1))])]

/-- The configuration in a snapshot. -/
def configurationIn (state : Log) : V := match lastReconfiguration state with
  | some entry => (entry.get "configuration").set "version" (entry.get "zxid")
  | none => .undefined

/-- The field `loss` of `Started`. A founder reports an empty disk, just as a wiped server does. -/
def lossOf (disk : Disk) : V := match disk.loss with
  | some .damaged => object [("kind", .string "Unknown")]
  | some (.empty _) => object [("kind", .string "Empty")]
  | none => if disk.currentEpoch = 0 then object [("kind", .string "Empty")] else .undefined

/-- The event `Started`, with the three parts of the log that `Recovers` describes. -/
def startEvent (disk : Disk) (snapshot applied rest : Log) : V := event "Started" [("durable", object [
  ("acceptedEpoch", .number disk.acceptedEpoch), ("currentEpoch", .number disk.currentEpoch), ("loss", lossOf disk),
  ("base", Core.Zxid.zxid (last snapshot).epoch (last snapshot).counter), ("configuration", configurationIn snapshot),
  ("entries", Core.Sequence.fromArray (applied ++ rest)), ("delivered", .number applied.length)])]

attribute [local simp] object event linkEvent startEvent

theorem linkEvent_concerns {kind side id message} : Concerns (linkEvent kind side id message) kind side id := by
  simp [Concerns]

theorem linkEvent_message {kind side id message} : (linkEvent kind side id message).get "message" = message := by simp

theorem configurationIn_isRead (state) : IsReadFrom state (configurationIn state) := by
  unfold IsReadFrom configurationIn
  cases lastReconfiguration state <;> simp [quorumsOf, zxidOf]

theorem startEvent_recovers {config n disk snapshot applied rest} (log : disk.log = snapshot ++ (applied ++ rest))
    (survives : ∀ survivor ∈ survivorOf disk, survivor ≠ n ∧ Core.Quorum.isVoter (listedIn config) survivor) :
    Recovers config n (startEvent disk snapshot applied rest) disk snapshot applied rest := by
  constructor
  case configuration => exact fun _ => ⟨[], List.nil_prefix, by simp [configurationIn_isRead]⟩
  case lost => intro loss lost; cases loss <;> constructor <;> simp_all [lossOf, survivorOf]
  all_goals simp +contextual [Core.Zxid.zxid, Zxid.of, lossOf, log]

/-! ## Runs -/

/-- The world in which only these servers have started. -/
def worldOf (origin : Origin) (servers : List (Int × Server)) : World :=
  fun n => (servers.lookup n).getD { host := origin.host }

theorem worldOf_set (origin servers n next) :
    worldOf origin ((n, next) :: servers.filter (·.1 ≠ n)) = (worldOf origin servers).set n next := by
  funext m
  unfold worldOf World.set
  induction servers <;> grind [List.lookup]

theorem mem_of_hasStarted {origin servers n} :
    (worldOf origin servers n).hasStarted → (n, worldOf origin servers n) ∈ servers := by
  unfold worldOf
  induction servers <;> grind [List.lookup]

/-- A notification that a core has sent. -/
structure Vote where
  (sender receiver : Int)
  notification : V

def Vote.toEvent (vote : Vote) : V :=
  event "Notified" [("from", .number vote.sender), ("notification", vote.notification)]

/-- The `Notify` effects of a step of server `n`. -/
def votesOf (n : Int) (config peer event : V) : List Vote :=
  ((Core.Peer.step config peer event).get "effects").list.filterMap fun effect =>
    if (effect.get "kind").str = "Notify" then some ⟨n, (effect.get "to").int, effect.get "notification"⟩ else none

/-- `Always` applies to the world, and `Refines` to a run that ends with it. -/
def IsCovered (origin : Origin) (world : World) : Prop :=
  Reachable origin world ∧ ∃ worlds length, IsRun origin worlds length ∧ worlds length = world

theorem IsCovered.step {origin world later} (next : IsNext origin world later) :
    IsCovered origin world → IsCovered origin later
  | ⟨reachable, worlds, length, ⟨first, steps⟩, ends⟩ =>
    have ⟨_, _, same, moves, disabled, short, _⟩ := next
    ⟨same ▸ reachable.step moves (same ▸ disabled) short,
      fun i => if i ≤ length then worlds i else later, length + 1, ⟨by simpa, by grind⟩, by grind⟩

/-- A reachable world. Each host has received a prefix of what the other end has sent, which implies rule 5. -/
structure Run (origin : Origin) where
  servers : List (Int × Server) := []
  (votesInFlight votesReceived : List Vote := [])
  /-- An action was left out, because its precondition was false. -/
  hasSkipped : Bool := false
  covered : IsCovered origin (worldOf origin servers)
  down : ∀ k, (worldOf origin servers k.learner).host.receivedDown k <+:
    (worldOf origin servers k.leader).host.sentDown k
  up : ∀ k, (worldOf origin servers k.leader).host.receivedUp k <+: (worldOf origin servers k.learner).host.sentUp k

variable {origin : Origin} (r : Run origin)

abbrev Run.world : World := worldOf origin r.servers

abbrev Run.host (n : Int) : Host := (r.world n).host

def Run.skip : Run origin := { r with hasSkipped := true }

/-- No server has started. -/
def Run.initial (origin) : Run origin :=
  { covered := ⟨.initially, fun _ => _, 0, ⟨rfl, nofun⟩, rfl⟩, down _ := List.prefix_rfl, up _ := List.prefix_rfl }

/-- Server `n` makes one move, in which it keeps all that it has sent, and receives only what was sent to it. -/
def Run.move (n next) (moves : Moves origin r.world n (r.world n) next) (votes : List Vote)
    (sent : ∀ k, (r.host n).sentDown k <+: next.host.sentDown k ∧ (r.host n).sentUp k <+: next.host.sentUp k)
    (down : ∀ k, k.learner = n → next.host.receivedDown k <+: (r.host k.leader).sentDown k)
    (up : ∀ k, k.leader = n → next.host.receivedUp k <+: (r.host k.learner).sentUp k) : Run origin :=
  let servers := (n, next) :: r.servers.filter (·.1 ≠ n)
  have same : worldOf origin servers = r.world.set n next := worldOf_set ..
  if allowed : (next.host.disk.log.length < 2 ^ 53 ∧
      ∀ entry ∈ next.host.broadcasts, epochOf entry < 2 ^ 53 ∧ (zxidOf entry).counter < 2 ^ 53) ∧
      ∀ one ∈ servers, ¬AllowsReconfiguration one.2.host.config →
      ∀ other ∈ servers, origin.IsListedIn other.2.host.config ∧ ∀ entry ∈ origin.history ++ other.2.host.broadcasts,
        isReconfiguration entry → Core.Quorum.areSame (quorumsOf entry) origin.quorums then
    have mayDisable : MayDisable origin (worldOf origin servers) := fun m started disabled n alsoStarted =>
      allowed.2 (m, _) (mem_of_hasStarted started) disabled (n, _) (mem_of_hasStarted alsoStarted)
    { r with
      servers, votesInFlight := r.votesInFlight ++ votes
      covered := r.covered.step ⟨n, next, same, moves, mayDisable, allowed.1⟩
      down k := by
        have := r.down k; have := down k; have := (sent k).left
        rw [same]; grind [World.set, List.IsPrefix.trans]
      up k := by
        have := r.up k; have := up k; have := (sent k).right
        rw [same]; grind [World.set, List.IsPrefix.trans] }
  else r.skip

/-- An effect receives nothing. -/
theorem run_received (h : Host) (effect) :
    (h.run effect).receivedDown = h.receivedDown ∧ (h.run effect).receivedUp = h.receivedUp := by
  fun_cases Host.run h effect <;> exact ⟨rfl, rfl⟩

/-- An effect only adds to what the host has sent. -/
theorem run_sent (h : Host) (effect k) :
    h.sentDown k <+: (h.run effect).sentDown k ∧ h.sentUp k <+: (h.run effect).sentUp k := by
  fun_cases Host.run h effect <;> grind [Transcripts.push, List.prefix_append]

/-- The host executes the effects of the last step. -/
def Run.drain (n : Int) : Run origin := (r.world n).todo.foldl (init := r) fun r _ =>
  match first : (r.world n).todo with
  | [] => r
  | effect :: todo => r.move n _ (.effect effect todo first) [] (run_sent _ effect)
    (fun k mine => by simpa only [run_received, mine] using r.down k)
    (fun k mine => by simpa only [run_received, mine] using r.up k)

/-- The host reports an event to the core, and executes the effects. By default, the event receives no message. -/
def Run.report (n event) {h} (reports : (r.host n).MayReport n event h)
    (sent : h.sentDown = (r.host n).sentDown ∧ h.sentUp = (r.host n).sentUp := by exact ⟨rfl, rfl⟩)
    (down : ∀ k, h.receivedDown k = (r.host n).receivedDown k ∨ h.receivedDown k <+: (r.host k.leader).sentDown k := by
      exact fun _ => .inl rfl)
    (up : ∀ k, h.receivedUp k = (r.host n).receivedUp k ∨ h.receivedUp k <+: (r.host k.learner).sentUp k := by
      exact fun _ => .inl rfl) : Run origin :=
  have down (k) (mine : k.learner = n) := (down k).elim (fun old => old ▸ mine ▸ r.down k) id
  have up (k) (mine : k.leader = n) := (up k).elim (fun old => old ▸ mine ▸ r.up k) id
  if idle : (r.world n).hasStarted ∧ (r.world n).todo.isEmpty then
    have moves := Moves.event event h idle.1 (List.isEmpty_iff.1 idle.2) reports
      ⟨fun k mine => (down k mine).filter _, fun k mine => (up k mine).sublist.filter _⟩
    (r.move n _ moves (votesOf n h.config (r.world n).peer event) (by simp [Server.afterStep, sent]) down up).drain n
  else r.skip

/-! ## Starts and crashes -/

/-- The four cases of `MayList`. -/
abbrev Run.CanList (n : Int) (disk : Disk) (config : V) : Prop :=
  origin.IsListedIn config ∨ disk.loss ≠ none ∨
    ((r.world n).hasStarted ∧ listedIn config = listedIn (r.host n).config) ∨
    ∃ leader ∈ founders, ∃ proposal ∈ (r.host leader).proposals,
      proposal.state.any isReconfiguration ∧ ∃ entry ∈ disk.log, proposal.entry = entry

theorem Run.mayList {n disk config} : r.CanList n disk config → MayList origin r.world (r.world n) disk config
  | .inl listed => .founders listed
  | .inr (.inl lost) => .lost lost
  | .inr (.inr (.inl ⟨started, same⟩)) => .unchanged started same
  | .inr (.inr (.inr ⟨leader, _, proposal, made, later, _, logged, same⟩)) =>
    .superseded leader proposal made later (same ▸ logged)

/-- Server `n` starts from this disk. It loads a snapshot of `inSnapshot` entries, and applies `replayed` more. -/
def Run.recover (n disk) (config : V) (possible : (r.host n).MayLeave disk ∨ (r.host n).MayLose disk)
    (inSnapshot replayed : Nat := 0) : Run origin :=
  let snapshot := disk.log.take inSnapshot
  let applied := (disk.log.drop inSnapshot).take replayed
  let rest := (disk.log.drop inSnapshot).drop replayed
  let started := startEvent disk snapshot applied rest
  if allowed : Settings n config ∧ r.CanList n disk config ∧
      (∀ survivor ∈ survivorOf disk, survivor ≠ n ∧ Core.Quorum.isVoter (listedIn config) survivor) ∧
      ∃ state ∈ [] :: (r.host n).states, snapshot ++ applied = state then
    have ⟨settings, lists, survives, known⟩ := allowed
    have moves := Moves.restart config started disk snapshot applied rest settings (r.mayList lists) possible
      (startEvent_recovers (by simp only [snapshot, applied, rest, List.take_append_drop]) survives)
      (by obtain ⟨_, member, rfl⟩ := known; exact ⟨n, _, member, List.prefix_rfl⟩)
    (r.move n _ moves (votesOf n config (Core.Peer.initial config) started) (by simp [Server.afterStep, Host.restart])
      (fun k mine => mine ▸ r.down k) (fun k mine => mine ▸ r.up k)).drain n
  else r.skip

/-- Server `n` starts, or crashes and restarts. It loses its last `lost` writes, which must be unsynced. -/
def Run.start (n : Int) (config := zooCfg n) (lost inSnapshot replayed : Nat := 0) : Run origin :=
  match possible : (r.host n).disks[lost]? with
  | none => r.skip
  | some disk =>
    have member := List.mem_of_getElem? possible
    r.recover n disk config (.inl ⟨disk.log, disk.log, member, member, List.prefix_rfl, List.prefix_rfl⟩)
      inSnapshot replayed

/-- Server `n` starts without a log, because it joins or has lost its disk. Both its epochs are `epoch`. -/
def Run.startWithLoss (n : Int) (loss : Loss) (config := zooCfg n) (epoch : Nat := 0) : Run origin :=
  r.recover n ⟨epoch, epoch, [], loss⟩ config (.inr ⟨by simp, ⟨_, .head _, List.nil_prefix⟩, by simp [last, Zxid.zero]⟩)

/-! ## Clients and elections -/

/-- Server `n` gets a vote, a timeout or a transaction. This checks rule 8. -/
def Run.input (n : Int) (event : V) : Run origin :=
  if allowed : (event.get "kind").str ∈ ["Notified", "TimerFired", "Submitted"] ∧
      (∀ survivor ∈ survivorOf (r.host n).disk, ¬IsBlankVote (r.host n).config event survivor) ∧
      (isReconfiguration event → AreValid (quorumsOf event)) then
    r.report n event (.other (List.mem_append_left _ allowed.1)
      (fun survivor empty => allowed.2.1 survivor (by simp [survivorOf, empty])) allowed.2.2)
  else r.skip

/-- A client submits a transaction to server `n`. With a `configuration`, it is a reconfiguration. -/
def Run.submit (n : Int) (transaction : String) (configuration : V := .undefined) : Run origin :=
  r.input n (event "Submitted" [("transaction", .string transaction), ("configuration", configuration)])

/-- The votes in flight within the group arrive, and all others are lost. -/
def Run.receiveVotes (group : List Int) : Run origin :=
  let votes := r.votesInFlight.filter fun vote => vote.sender ∈ group ∧ vote.receiver ∈ group
  votes.foldl (fun r vote => r.input vote.receiver vote.toEvent)
    { r with votesInFlight := [], votesReceived := r.votesReceived ++ votes }

/-- The group exchanges votes, and then stops waiting for better ones. Four rounds are enough here. -/
def Run.elect (group : List Int) : Run origin :=
  group.foldl (fun r n => r.input n (event "TimerFired" [("timer", .string "election.finalize")]))
    (Nat.repeat (·.receiveVotes group) 4 r)

/-! ## Connections -/

/-- A connection from the learner to the leader. `serial` distinguishes a later one between the same servers. -/
def link (learner leader : Int) (serial : Int := 0) : Connection := { learner, leader, serial }

/-- The learner opens its end of an unused connection. -/
def Run.dial (k : Connection) : Run origin :=
  match sent : (r.host k.learner).sentUp k, received : (r.host k.learner).receivedDown k,
    closed : (r.host k.learner).uplink with
  | [], [], none =>
    r.report k.learner (linkEvent "Connected" "leader" k.leader) (.dialed k linkEvent_concerns rfl sent received closed)
  | _, _, _ => r.skip

/-- The leader opens its end of an unused connection. -/
def Run.accept (k : Connection) : Run origin :=
  match sent : (r.host k.leader).sentDown k, received : (r.host k.leader).receivedUp k with
  | [], [] =>
    r.report k.leader (linkEvent "Connected" "learner" k.learner) (.accepted k linkEvent_concerns rfl sent received)
  | _, _ => r.skip

/-- The learner notices that its connection is lost. -/
def Run.disconnect (k : Connection) : Run origin :=
  r.report k.learner (linkEvent "Disconnected" "leader" k.leader) (.lostLeader k.leader linkEvent_concerns)

/-- All writes of server `n` become durable. -/
def Run.persist (n : Int) : Run origin :=
  r.report n (event "Persisted" [("token", .number (nextTokenOf (r.world n).peer - 1))]) (.persisted (by simp))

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
def Run.receiveDown (k : Connection) : Run origin :=
  match next : ((r.host k.leader).sentDown k)[((r.host k.learner).receivedDown k).length]? with
  | none => r
  | some ⟨sent, state⟩ =>
    if isOpen : (r.host k.learner).uplink = some k then
      let message := if (sent.get "type").str = "SNAP" then sent.set "configuration" (configurationIn state) else sent
      r.report k.learner (linkEvent "Received" "leader" k.leader message)
        (.fromLeader k sent state linkEvent_concerns isOpen (by simp +contextual [message])
          (by simp +contextual [message, configurationIn_isRead]))
        (down := push_next (fun j => (r.host j.leader).sentDown j) (r.down k) next)
    else r

/-- The leader receives the next message from the learner. -/
def Run.receiveUp (k : Connection) : Run origin :=
  match next : ((r.host k.learner).sentUp k)[((r.host k.leader).receivedUp k).length]? with
  | none => r
  | some packet =>
    if isOpen : (r.host k.leader).downlink k.learner = some k then
      r.report k.leader (linkEvent "Received" "learner" k.learner packet.message)
        (.fromLearner k packet.state linkEvent_concerns isOpen)
        (up := by rw [linkEvent_message]; exact push_next (fun j => (r.host j.learner).sentUp j) (r.up k) next)
    else r

/-- The servers on these connections complete their writes and exchange messages. Twelve rounds are enough here. -/
def Run.exchange (connections : List Connection) : Run origin :=
  let round (r : Run origin) := connections.foldl (init := r) fun r k =>
    r.persist k.learner |>.persist k.leader |>.receiveDown k |>.receiveUp k
  Nat.repeat round 12 r

/-- The learners connect to their leader, and synchronize. -/
def Run.connect (connections : List Connection) : Run origin :=
  connections.foldl (fun r k => r.dial k |>.accept k) r |>.exchange connections

/-- A learner that has just started asks the founders for their leader, and connects to it. -/
def Run.follow (k : Connection) : Run origin := r.elect (founders.insert k.learner) |>.connect [k]

/-! ## Observations -/

def transactionOf (entry : V) : String := (entry.get "transaction").str

/-- The transactions in the state machine of server `n`. -/
def Run.applied (n : Int) : List String := (r.host n).state.map transactionOf

def Run.role (n : Int) : String := (((r.world n).peer.get "role").get "kind").str

/-- The voters by which the core of server `n` decides. -/
def Run.voters (n : Int) : List Int := (Core.Quorum.votersOf (Core.Membership.quorumsOf (r.world n).peer)).map V.int

/-- The type of the leader's second message, which follows LEADERINFO and selects the mode of synchronization. -/
def Run.mode (k : Connection) : Option String :=
  ((r.host k.leader).sentDown k)[1]?.map fun packet => (packet.message.get "type").str

/-- For each proposal of server `n`: its epoch, its transaction, and the transactions that `n` had delivered by then. -/
def Run.proposals (n : Int) : List (Int × String × List String) :=
  (r.host n).proposals.map fun { entry, state } => (epochOf entry, transactionOf entry, state.map transactionOf)

/-! ## A new ensemble -/

def blank : Origin := { quorums := majorityOf founders }

/-- Server 4 will join, so its zoo.cfg lists itself too. -/
def joinerCfg : V := zooCfg 4 [1, 2, 3, 4]

/-- The three founders and the joiner start at the same time. -/
def firstStart := Run.initial blank |>.start 1 |>.start 2 |>.start 3
  |>.startWithLoss 4 (.empty (survivor := 1)) joinerCfg

def founded := firstStart.elect [1, 2, 3, 4]

-- All four cores know only that their disks are empty.
#guard [1, 2, 3, 4].all fun n => ((((firstStart.world n).peer.get "incomplete").get "loss").get "kind").str = "Empty"

-- From each founder, the joiner receives a vote that is blank for a founder. Yet it does not take part in the start.
#guard founders.all fun n => founded.votesReceived.any fun vote =>
  vote.receiver = 4 ∧ IsBlankVote (zooCfg n) vote.toEvent n
#guard [1, 2, 3, 4].map founded.role = ["Following", "Following", "Leading", "Looking"]
#guard (((founded.world 4).peer.get "incomplete").get "firstStartEpoch").isUndefined

/-- Two leaders broadcast four transactions, one of which is lost. -/
def synchronized := founded
  -- Server 3 leads epoch 1. All founders deliver a, which records the voters.
  |>.connect [link 1 3, link 2 3] |>.submit 3 "a" (ensembleOf founders) |>.exchange [link 1 3, link 2 3]
  -- Server 3 broadcasts and logs b, but no follower receives it.
  |>.submit 3 "b" |>.disconnect (link 1 3) |>.disconnect (link 2 3)
  -- Server 2 leads epoch 2. Server 1 has the same log, and gets a DIFF.
  |>.elect [1, 2] |>.connect [link 1 2]
  -- Server 3 gets a TRUNC, which removes b.
  |>.start 3 |>.follow (link 3 2)
  -- Servers 2 and 3 deliver c and d while server 1 is partitioned.
  |>.submit 2 "c" |>.submit 2 "d" |>.exchange [link 3 2]
  -- Server 1 has missed two entries, so it gets a SNAP.
  |>.start 1 |>.follow (link 1 2 (serial := 1))

#guard [link 1 2, link 3 2, link 1 2 (serial := 1)].map synchronized.mode = [some "DIFF", some "TRUNC", some "SNAP"]
#guard founders.all (synchronized.applied · = ["a", "c", "d"])

-- Two primaries have broadcast two entries each, so the hypotheses of local primary order occur. Server 2 had
-- delivered a, from the earlier primary, before it broadcast c. So the hypotheses of primary integrity occur too.
#guard [3, 2].map synchronized.proposals = [[(1, "a", []), (1, "b", ["a"])], [(2, "c", ["a"]), (2, "d", ["a"])]]

/-- Server 2 broadcasts e. Server 3 receives it and starts to write it. -/
def beforeCrash := synchronized |>.submit 2 "e" |>.receiveDown (link 3 2)

/-- Server 3 crashes and loses that write. It loads a snapshot with a, and applies c from its log. -/
def afterCrash := beforeCrash.start 3 (lost := 1) (inSnapshot := 1) (replayed := 1)

#guard [beforeCrash, afterCrash].map (fun r => (r.host 3).disk.log.map transactionOf) =
  [["a", "c", "d", "e"], ["a", "c", "d"]]
#guard afterCrash.applied 3 = ["a", "c"] ∧ Zxid.of (((afterCrash.world 3).peer.get "history").get "base") = ⟨1, 1⟩

/-- Server 3 reconnects, and server 5 joins as an observer. It has no history, so it waits for the fresh entry f. -/
def observed := afterCrash |>.follow (link 3 2 (serial := 1))
  |>.startWithLoss 5 (.empty (survivor := 2)) |>.follow (link 5 2)
  |>.submit 2 "f" |>.exchange [link 1 2 (serial := 1), link 3 2 (serial := 1), link 5 2]

/-- Server 1 acknowledges g, and its disk is wiped while that ACK is in flight. The leader then counts the ACK. -/
def afterLoss := observed
  |>.submit 2 "g" |>.persist 2 |>.receiveDown (link 1 2 (serial := 1)) |>.persist 1
  |>.startWithLoss 1 (.empty (survivor := 2)) |>.receiveUp (link 1 2 (serial := 1))

-- The leader has delivered g, although only its own disk has that entry now.
#guard afterLoss.applied 2 = ["a", "c", "d", "e", "f", "g"] ∧
  founders.map (fun n => (afterLoss.host n).disk.log.length) = [0, 6, 5]

/-- Server 1 reconnects, and waits at the fence. -/
def atFence := afterLoss.follow (link 1 2 (serial := 2))

/-- The last connections to server 2. -/
def links : List Connection := [link 1 2 (serial := 2), link 3 2 (serial := 2), link 4 2, link 5 2]

def repaired := atFence
  -- Servers 2 and 3 commit the fresh entry h, so the leader repairs server 1.
  |>.submit 2 "h" |>.exchange [link 1 2 (serial := 2), link 3 2 (serial := 1)]
  -- Server 3 finds damage, but keeps its epochs. The joiner connects too.
  |>.start 4 joinerCfg |>.follow (link 4 2)
  |>.startWithLoss 3 .damaged (epoch := 2) |>.follow (link 3 2 (serial := 2))
  -- Their fresh entry i needs the ACK of the repaired server 1.
  |>.submit 2 "i" |>.exchange links

-- The leader has received server 1's ACKEPOCH, but sends SNAP only after the fresh entry.
#guard ((atFence.host 2).receivedUp (link 1 2 (serial := 2))).any (fun packet =>
  (packet.message.get "type").str = "ACKEPOCH") ∧ atFence.mode (link 1 2 (serial := 2)) = none

-- All learners are repaired, and have read the voters from a snapshot. So the joiner no longer uses its zoo.cfg.
#guard links.all fun k => repaired.mode k = some "SNAP" ∧ (repaired.host k.learner).disk.loss = none ∧
  repaired.voters k.learner = founders ∧ repaired.applied k.learner = ["a", "c", "d", "e", "f", "g", "h", "i"]

#guard repaired.role 5 = "Observing" ∧
  ((repaired.host 5).receivedDown (link 5 2)).any fun packet => (packet.message.get "type").str = "INFORM"

def reconfigured := repaired
  -- Server 2 adds server 4 as a voter, and then removes itself.
  |>.submit 2 "add 4" (ensembleOf [1, 2, 3, 4]) |>.exchange links
  |>.submit 2 "remove 2" (ensembleOf [1, 3, 4]) |>.exchange links
  -- Server 1 restarts with the new voters in its zoo.cfg, which only `MayList.superseded` allows.
  |>.start 1 (zooCfg 1 [1, 3, 4])
  -- Server 4 leads epoch 3, and commits j with only one of the founders.
  |>.elect [1, 4] |>.connect [link 1 4] |>.submit 4 "j" |>.exchange [link 1 4]

#guard [1, 4].all fun n => reconfigured.voters n = [1, 3, 4] ∧
  reconfigured.applied n = ["a", "c", "d", "e", "f", "g", "h", "i", "add 4", "remove 2", "j"]

-- Server 3 has broadcast b, but no server has ever delivered it.
#guard reconfigured.servers.all fun (_, server) => server.host.states.all fun state => "b" ∉ state.map transactionOf

/-! ## A restored ensemble -/

/-- The history for which the snapshot of `restoreDirectory` stands. Its epoch is 7, so the configuration has the
version ⟨7, 0⟩, and here the data have a later zxid of that epoch. -/
def backup : Origin := { quorums := majorityOf founders, epoch := 7, history := [
  object [("zxid", Core.Zxid.zxid 7 0), ("transaction", .string "voters"), ("configuration", ensembleOf founders)],
  object [("zxid", Core.Zxid.zxid 7 42), ("transaction", .string "data")]] }

def restored := Run.initial backup
  -- Servers 1 and 2 have the backup. Server 2 leads epoch 8, and records the voters in a.
  |>.start 1 (inSnapshot := 2) |>.start 2 (inSnapshot := 2) |>.startWithLoss 3 (.empty (survivor := 1))
  |>.elect founders |>.connect [link 1 2] |>.submit 2 "a" (ensembleOf founders) |>.exchange [link 1 2]
  -- Server 3 has abstained. The leader repairs it after the fresh entry b.
  |>.start 3 |>.follow (link 3 2) |>.submit 2 "b" |>.exchange [link 1 2, link 3 2]

#guard founders.all fun n => restored.applied n = ["voters", "data", "a", "b"] ∧ (restored.host n).disk.currentEpoch = 8

/-! ## An ensemble that enables reconfiguration later -/

def partlyEnabled := founders.foldl (fun r n => r.start n (zooCfg n founders "Disabled")) (Run.initial blank)
  -- Without reconfiguration, the first entry is an ordinary one.
  |>.elect founders |>.connect [link 1 3, link 2 3] |>.submit 3 "a" |>.exchange [link 1 3, link 2 3]
  -- Servers 2 and 3 restart with reconfiguration, one at a time. Server 2 takes over, and records the voters in b.
  |>.start 2 |>.follow (link 2 3 (serial := 1))
  |>.disconnect (link 1 3) |>.disconnect (link 2 3 (serial := 1)) |>.elect [1, 2] |>.connect [link 1 2]
  |>.start 3 |>.follow (link 3 2) |>.submit 2 "b" (ensembleOf founders) |>.exchange [link 1 2, link 3 2]

#guard ¬AllowsReconfiguration (partlyEnabled.host 1).config ∧ founders.all (partlyEnabled.applied · = ["a", "b"])

/-- Server 1 restarts too, and the voters can change. -/
def enabled := partlyEnabled |>.start 1 |>.follow (link 1 2 (serial := 1))
  |>.submit 2 "remove 3" (ensembleOf [1, 2]) |>.exchange [link 1 2 (serial := 1)]

#guard [1, 2].all fun n => enabled.applied n = ["a", "b", "remove 3"] ∧ enabled.voters n = [1, 2]

/-! ## The theorem -/

-- The assumptions have allowed every action. In particular, rule 8 has withheld no vote.
#guard !reconfigured.hasSkipped && !restored.hasSkipped && !enabled.hasSkipped

/-- The three runs meet the assumptions of `Always` and of `Refines`, so all three theorems apply to them. -/
def IsReachable : Prop := (blank.IsValid ∧ blank.epoch < 2 ^ 53) ∧ (backup.IsValid ∧ backup.epoch < 2 ^ 53) ∧
  IsCovered blank reconfigured.world ∧ IsCovered backup restored.world ∧ IsCovered blank enabled.world

theorem isReachable : IsReachable := by
  have valid : AreValid (majorityOf founders) := by constructor <;> simp [Core.Quorum.votersOf, majorityOf, founders]
  refine ⟨⟨⟨valid, nofun, ?_, by decide⟩, by decide⟩, ⟨⟨valid, ?_, ?_, by decide⟩, by decide⟩,
    reconfigured.covered, restored.covered, enabled.covered⟩
  · unfold Sorted; decide
  · simpa [backup, isReconfiguration, quorumsOf, ensembleOf] using valid
  · unfold Sorted; decide

end Ensemble.Witness
