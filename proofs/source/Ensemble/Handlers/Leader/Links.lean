import Ensemble.Handlers.Leader.Coupling
/-!
# The leader's records of its learners, and its messages to them

The lemmas of this file describe a change by its result. For example, `Puts p id q` holds however the code has built
the state `q`, and `Sends` holds however it has built the messages.

The variables are those of Coupling.lean. In addition, `k` is a connection, and `ls` is a list of records.
-/

namespace Ensemble
open Source Core Unfolding
variable {env : Env} {p q v learner entry : V} {l : Record} {ls : List Record} {E : Expect} {h : Host} {c : Memory}
  {x x' : Context} {s : Stream} {all all' : Int → Option Line} {post : Host → Memory → Prop} {lead : Lead}
  {log state whole proposed informed : Log} {t : Line} {line : Option Line} {id e : Int} {effects : List Effect}
  {message : Message} {messages rest : List Message}

/-! ## Rewriting rules for the leader's files -/

namespace LeaderSimp
variable {α β : Type} {test : Prop} [Decidable test] {yes no : V} {first second : List α}

@[scoped simp] theorem fields_ite : fields (ite test yes no) = ite test (fields yes) (fields no) := apply_ite ..
@[scoped simp] theorem of_ite : Zxid.of (ite test yes no) = ite test (.of yes) (.of no) := apply_ite ..
@[scoped simp] theorem zxidOf_ite : zxidOf (ite test yes no) = ite test (zxidOf yes) (zxidOf no) := apply_ite ..
@[scoped simp] theorem int_ite : (ite test yes no).int = ite test yes.int no.int := apply_ite ..
@[scoped simp] theorem map_ite {f : α → β} : (ite test first second).map f = ite test (first.map f) (second.map f) :=
  apply_ite ..
@[scoped simp] theorem flatMap_ite {f : α → List β} :
    (ite test first second).flatMap f = ite test (first.flatMap f) (second.flatMap f) := apply_ite (List.flatMap f) ..
@[scoped simp] theorem flatMap_filter {keep} {f : α → List β} :
    (first.filter keep).flatMap f = first.flatMap fun item => if keep item then f item else [] := by
  induction first <;> grind
@[scoped simp] theorem map_filter_sublist {keep} {f : α → β} : ((first.filter keep).map f).Sublist (first.map f) :=
  List.filter_sublist.map f
attribute [scoped simp] List.flatMap_map List.flatMap_assoc List.map_flatMap

@[scoped simp] theorem of_parts : (Zxid.of v).epoch = (v.get "epoch").int ∧
    (Zxid.of v).counter = (v.get "counter").int := ⟨rfl, rfl⟩
@[scoped simp] theorem zxidOf_set {key} : zxidOf (entry.set key v) = if "zxid" = key then .of v else zxidOf entry := by
  simp only [zxidOf, get_set, of_ite]
@[scoped simp] theorem history_withRole : (FastCopy.withRole p v).get "history" = p.get "history" :=
  congrArg Fields.history (fields_withRole (v := v)).1
@[scoped simp] theorem fields_set : fields (p.set "acceptedEpoch" v) = { fields p with accepted := v.int } ∧
    fields (p.set "currentEpoch" v) = { fields p with current := v.int } ∧
    fields (p.set "incomplete" v) = { fields p with incomplete := v } := by simp [fields]
attribute [scoped folded] Membership.quorumsOf

end LeaderSimp
open LeaderSimp

/-- Splits an `if` in a value that is not an outcome. -/
theorem of_branches {holds : V → Prop} {test} [Decidable test] {yes no} (first : test → holds yes)
    (second : ¬test → holds no) : holds (ite test yes no) := by split <;> simp [*]

/-- Like `read_effects`, but writes every loop as `flatMap`. -/
macro "read_loops" : tactic => `(tactic| (refine Good.outcome ?_; conv => arg -1; simp +zetaDelta [Effect.of]))

/-! ## The list of records -/

/-- Replaces the record with the same id, or appends the record. -/
def Record.put (l : Record) : List Record → List Record
  | [] => [l]
  | old :: ls => if old.id = l.id then l :: ls else old :: l.put ls

/-- The record with this id, or a meaningless record. -/
def Record.find (id : Int) (ls : List Record) : Record := (ls.find? (·.id = id)).getD (record .undefined)

@[simp] theorem Record.find_put (same : l.id = id) : Record.find id (l.put ls) = l := by
  induction ls <;> grind [Record.put, Record.find]

@[simp] theorem Record.put_put {old : Record} (same : old.id = l.id) : l.put (old.put ls) = l.put ls := by
  induction ls <;> grind [Record.put]

@[simp] theorem Record.mem_put : l ∈ l.put ls := by induction ls <;> grind [Record.put]

theorem Record.put_spec (unique : ls.Pairwise (·.id ≠ ·.id)) (l : Record) : (l.put ls).Pairwise (·.id ≠ ·.id) ∧
    ∀ other, other ∈ l.put ls ↔ other = l ∨ other ∈ ls ∧ other.id ≠ l.id := by
  induction unique with
  | nil => simp [Record.put]
  | cons first _ ih => rw [Record.put]; split <;> simp only [List.pairwise_cons, List.mem_cons] <;> grind

theorem Record.put_same (unique : ls.Pairwise (·.id ≠ ·.id)) (member : l ∈ ls) : l.put ls = ls := by
  induction unique <;> grind [Record.put]

private theorem put_findIndex {list : List V} {test index} (found : Js.findIndex list test = index)
    (same : ∀ other, test other ↔ idOf other = idOf learner) : (record learner).put (list.map record) =
      if index < 0 then list.map record ++ [record learner] else (Js.with list index learner).map record := by
  subst found
  induction list with
  | nil => rfl
  | cons other list ih =>
    rw [List.map_cons, Record.put, ih, show (record other).id = idOf other from rfl,
      show (record learner).id = idOf learner from rfl]
    by_cases first : idOf other = idOf learner
    · simp [Js.findIndex, List.findIdx?_cons, same, first, Js.with, Js.position]
    cases found : list.findIdx? test <;>
      simp [Js.findIndex, List.findIdx?_cons, same, first, found, Js.with, Js.position] <;> grind

attribute [folded] LeaderLearners.withLearner LeaderLearners.learnerOf

@[simp] theorem withLearner_records : (((LeaderLearners.withLearner p learner).get "role").get "learners").list.map
    record = (record learner).put (records p) := by
  simp [LeaderLearners.withLearner, records, learners]
  generalize found : Js.findIndex _ _ = index
  rw [put_findIndex (learner := learner) found (by grind)]
  all_goals grind

@[simp] theorem withLearner_same : fields (LeaderLearners.withLearner p learner) = fields p ∧
    ((LeaderLearners.withLearner p learner).get "role").get "kind" = .string "Leading" ∧
    ∀ key, key ∈ ["phase", "summary", "committedFloor", "ownAck"] →
      ((LeaderLearners.withLearner p learner).get "role").get key = (p.get "role").get key := by
  simp [LeaderLearners.withLearner]

theorem learnerOf_mem (found : LeaderLearners.learnerOf (p.get "role") id ≠ .undefined) :
    record (LeaderLearners.learnerOf (p.get "role") id) ∈ records p ∧
      idOf (LeaderLearners.learnerOf (p.get "role") id) = id := by
  simp only [LeaderLearners.learnerOf, Js.find] at found ⊢
  generalize same : List.find? _ _ = result at found
  cases result
  · exact absurd rfl found
  · exact ⟨List.mem_map_of_mem (List.mem_of_find?_eq_some same), by have := List.find?_some same; grind⟩

/-- The record of the learner `id` in the state `p`. -/
@[path_simp] def recordOf (p : V) (id : Int) : Record := .find id (records p)

/-- The states `p` and `q` differ only in the record of the learner `id`. -/
@[path_simp] def Puts (p : V) (id : Int) (q : V) : Prop :=
  (fields q = fields p ∧ top q = top p) ∧ (recordOf q id).id = id ∧ records q = (recordOf q id).put (records p)

/-- The handler has changed only the record of the learner `id`, and the traffic. `p` and `before` are its input. -/
structure Replaces (env : Env) (E : Expect) (x : Context) (p : V) (before : Host) (id : Int) (q : V) (h : Host)
    (c : Memory) : Prop where
  leader : Leader env E x q h c
  top : top q = top p
  disk : h.disk = before.disk
  others : ∀ l ∈ records p, l.id ≠ id → l ∈ records q

theorem Replaces.leading {before} (replaces : Replaces env E x p before id q h c) : Leading env q h c :=
  replaces.leader.leading

theorem Leader.unchanged (leader : Leader env E x p h c) : Replaces env E x p h id p h c :=
  ⟨leader, rfl, rfl, fun _ member _ => member⟩

/-- The record and the connection of one learner change together. -/
theorem Leader.replace {downlink sentDown} (leader : Leader env E x p h c) (puts : Puts p id q)
    (ok : LinkOk x (recordOf q id) (lines downlink h.receivedUp sentDown id))
    (others : ∀ j, j ≠ id → lines downlink h.receivedUp sentDown j = (lines% h) j) :
    Replaces env E x p h id q { h with downlink, sentDown } c := by
  obtain ⟨same, sameId, put⟩ := puts
  have ⟨unique, members⟩ := put ▸ Record.put_spec leader.links.unique (recordOf q id)
  rw [sameId] at members
  refine ⟨leader.relink same ⟨unique, fun l member => ?_⟩, same.2, rfl, fun l old other =>
    (members l).2 (.inr ⟨old, other⟩)⟩
  rcases (members l).1 member with rfl | ⟨old, other⟩
  · rwa [sameId]
  · exact others _ other ▸ leader.links.each l old

theorem Leader.put (leader : Leader env E x p h c) (puts : Puts p id q)
    (ok : LinkOk x (recordOf q id) ((lines% h) id)) : Replaces env E x p h id q h c :=
  leader.replace puts ok fun _ _ => rfl

/-- The leader may forget learners, and their connections may then change. -/
theorem Leader.remove {downlink} (leader : Leader env E x p h c) (same : fields q = fields p ∧ top q = top p)
    (part : (records q).Sublist (records p)) (kept : ∀ l ∈ records q, downlink l.id = h.downlink l.id) :
    Leader env E x q { h with downlink } c :=
  leader.relink same ⟨leader.links.unique.sublist part, fun l member => by
    simpa only [lines, kept l member] using leader.links.each l (part.subset member)⟩

/-- The leader forgets a learner whose connection has closed. -/
theorem Leader.disconnect (leader : Leader env E x p h c) (gone : (learners q).all (idOf · ≠ id))
    (same : fields q = fields p ∧ top q = top p) (part : (records q).Sublist (records p)) :
    Leader env E x q (h.run (.closeLearner id)) c :=
  leader.remove same part (List.forall_mem_map.2 fun v member => if_neg (by grind [record]))

/-- A loop over some of the leader's learners, whose handler replaces the learner's record. -/
theorem Leader.forEach {handler : V → V → V} {r list K} (leader : Leader env E x p h c)
    (part : (list.map record).Sublist (records p))
    (each : ∀ q learner h' c, Leader env E x q h' c → top q = top p → h'.disk = h.disk → record learner ∈ records q →
      learner ∈ list → Good env r (Replaces env E x q h' (idOf learner)) h' c (handler q learner))
    (next : ∀ q h' c, Leader env E x q h' c → top q = top p → h'.disk = h.disk → K q h' c)
    (defined : ∀ q learner, handler q learner ≠ .undefined := by defined) :
    Good env r K h c (Step.forEach list handler p) := by
  refine (Good.forEach (fun rest q h' c => (Leader env E x q h' c ∧ top q = top p ∧ h'.disk = h.disk) ∧
    rest.Pairwise (idOf · ≠ idOf ·) ∧ ∀ learner ∈ rest, record learner ∈ records q ∧ learner ∈ list)
    ?start defined ?step (.inr ?skip)).mono fun q h' c ⟨⟨leader, same, disk⟩, _⟩ => next q h' c leader same disk
  case start =>
    exact ⟨⟨leader, rfl, rfl⟩, (List.pairwise_map (f := record)).1 (leader.links.unique.sublist part), fun _ member =>
      ⟨part.subset (List.mem_map_of_mem member), member⟩⟩
  case skip =>
    exact fun _ _ _ _ _ ⟨holds, unique, members⟩ =>
      ⟨holds, (List.pairwise_append.1 unique).2.1, (List.forall_mem_append.1 members).2⟩
  intro learner rest q h' c ⟨⟨leader, same, disk⟩, unique, members⟩
  have ⟨first, unique⟩ := List.pairwise_cons.1 unique
  have ⟨own, members⟩ := List.forall_mem_cons.1 members
  exact (each q learner h' c leader same disk own.1 own.2).mono fun _ _ _ new =>
    ⟨⟨new.leader, new.top.trans same, new.disk.trans disk⟩, unique, fun other member =>
      (members other member).imp_left (new.others _ · (first other member).symm)⟩

/-- The leader records a learner to which it has sent nothing. -/
theorem Leader.connect (leader : Leader env E x p h c) (blank : IsBlank ((lines% h) id)) (new : (recordOf q id).IsNew)
    (puts : Puts p id q) : Replaces env E x p h id q h c := leader.put puts (.new new blank)

/-- The leader has a record of the learner, and has received the message `v` on its open connection. -/
structure Receives (env : Env) (p learner v : V) (h : Host) (c : Memory) : Prop where
  leading : Leading env p h c
  member : record learner ∈ records p
  received : ∃ t state, (lines% h) (idOf learner) = some t ∧ Message.of ⟨v, state⟩ ∈ t.up

/-! ## Changes of the context -/

/-- If the learner on this line has sent ACKEPOCH, its fence stays valid. -/
abbrev Lead.KeepsFences (lead next : Lead) (line : Option Line) : Prop :=
  ∀ t ∈ line, reported t.up ≠ none → ∀ z, lead.IsFence t.link z → next.IsFence t.link z

/-- A proposal is fresh for every learner that has sent ACKEPOCH. -/
theorem Lead.propose_keepsFences (id) : lead.KeepsFences (lead.propose h.receivedUp entry) ((lines% h) id) := by
  intro t isOpen sent z fence part within beyond
  obtain ⟨k, _, rfl⟩ := Option.map_eq_some_iff.1 isOpen
  obtain rfl | old := List.prefix_concat_iff.1 within
  · exact ⟨entry, by simp, .inr ⟨rfl, sent⟩⟩
  · exact (fence part old beyond).imp fun _ => And.imp_right .inl

/-- A change of context keeps a record valid, if it keeps the epoch, the fences and the streams. -/
theorem LinkOk.change (ok : LinkOk x l line)
    (early : x.epoch.isSome → x'.epoch = x.epoch ∧ ∀ current z, x'.isNotAhead current z)
    (serving : ∀ lead ∈ x.lead, ∃ lead' ∈ x'.lead, lead.KeepsFences lead' line)
    (late : l.IsForwarded → ∀ t e lead s, Forwarding x l t e lead s → ∃ lead', Forwarding x' l t e lead' s) :
    LinkOk x' l line := by
  have offer {t} (old : Offered x t) : Offered x' t :=
    have same := (early old.chosen).1
    ⟨same ▸ old.chosen, same ▸ old.offer, old.quiet⟩
  cases ok with
  | new stage blank => exact .new stage blank
  | offered stage old => exact .offered stage fun t isOpen => offer (old t isOpen)
  | promised stage isOpen old counted searching =>
    exact .promised stage isOpen { old with toOffered := offer old.toOffered }
      (by have := early old.chosen; cases found : x.lead <;> simp [found] at serving <;> grind)
      (by simp only [Option.mem_def] at serving; grind [Option.isSome_iff_exists])
  | fenced stage isOpen old leads placed =>
    have ⟨lead, before⟩ := Option.isSome_iff_exists.1 leads
    have ⟨next, (after : x'.lead = _), keeps⟩ := serving lead before
    exact .fenced stage isOpen { old with toOffered := offer old.toOffered } (by simp [after]) fun defined => by
      simpa [after] using keeps _ isOpen (by simp [old.report]) _ (placed defined lead before)
  | forwarding stage isOpen old => exact (late stage _ _ _ _ old).elim fun _ => .forwarding stage isOpen

/-- A change of phase before any learner is in the forwarding set. -/
theorem Links.advance (links : Links x ls all) (none : x.lead = none := by rfl)
    (early : x.epoch.isSome → x'.epoch = x.epoch ∧ ∀ current z, x'.isNotAhead current z := by simp) :
    Links x' ls all :=
  ⟨links.unique, fun l member => (links.each l member).change early (by simp [none]) fun _ _ _ _ _ old =>
    nomatch none.symm.trans old.leads⟩

/-- The history, its committed part and the state machine may grow. -/
theorem Links.grow {lead' state'} (links : Links (.sent e lead state proposed informed) ls all)
    (history : lead.history <+: lead'.history) (floor : last lead.floor ≤ last lead'.floor)
    (established : lead'.isEstablished) (more : state <+: state')
    (fences : ∀ id, lead.KeepsFences lead' (all id) := by exact fun _ _ _ _ _ fence => fence) :
    Links (.sent e lead' state' proposed informed) ls all := by
  refine ⟨links.unique, fun l member => (links.each l member).change (by simp) (by simpa using fences _)
    fun _ _ _ _ _ old => ?_⟩
  cases old.leads
  have ⟨start, base, same, snapshots⟩ := old.flow.log
  exact ⟨lead', { old with
    leads := rfl
    acked := old.acked.imp_right (Or.imp_left (Zxid.le_trans · floor))
    flow := ⟨old.flow.part.trans history, Zxid.le_trans old.flow.commit floor, fun _ => established, start, base, same,
      fun snapshot sent => (snapshots snapshot sent).imp_right (·.trans more)⟩ }⟩

/-! ## Quorums -/

/-- A quorum of the core consists of the leader and of learners that pass a test. -/
theorem Leader.quorum {servers} {holds : Int → Prop} (leader : Leader env E x p h c)
    (quorum : Quorum.isQuorum (Membership.quorumsOf p) servers = true) (own : Prop) (test : Record → Prop)
    (self : own → holds env.n) (others : ∀ l, LinkOk x l ((lines% h) l.id) → test l → holds l.id)
    (members : ∀ id, servers id → id = (p.get "self").int ∧ own ∨ ∃ v ∈ learners p, idOf v = id ∧ test (record v) := by
      intro; intro_path; path) : HasQuorum (ownQuorums env.config h.disk.log) holds := by
  refine leader.base.quorum quorum fun id member => ?_
  obtain ⟨same, counted⟩ | ⟨v, listed, rfl, passes⟩ := members id member
  · exact same.trans leader.base.self ▸ self counted
  · exact others _ (leader.links.each _ (List.mem_map_of_mem listed)) passes

/-- The contract's view of an open connection in the leader's epoch. -/
theorem Line.received {rule : List Message → Prop} (isOpen : (lines% h) id = some t)
    (offer : offered t.down = some h.disk.acceptedEpoch) (holds : rule t.up) : HasReceived h id rule := by
  obtain ⟨k, link, rfl⟩ := Option.map_eq_some_iff.1 isOpen
  exact ⟨k, link, offer, holds⟩

/-! ## Messages to one learner -/

def Line.add (t : Line) (messages : List Message) : Line := { t with down := t.down ++ messages }

/-- The contract allows the leader of epoch `e` to send these messages on the connection. -/
def MaySend (c : Memory) (e : Int) (state : Log) (t : Line) : List Message → Prop
  | [] => True
  | message :: rest => ((t.down ++ [message]).any (·.isMode) → ∃ lead ∈ c.lead, offered t.down = some e ∧
      ∃ s ∈ stream t.up (t.down ++ [message]), Describes lead state (isMarked t.up t.down) s) ∧
    MayOpen c e t.link t.up t.down message ∧ MaySend c e state (t.add [message]) rest

/-- The messages that an effect sends to the learner `id`. Anything else that the effect does appears as `none`. -/
@[path_simp] def Effect.sent (log state : Log) (id : Int) : Effect → List (Option Message)
  | .toLearner receiver message => [if receiver = id then some (.of ⟨message, state⟩) else none]
  | .sendLog receiver after until' =>
    if receiver = id then
      (withCommits ((upTo until' log).drop (upTo after log).length)).map fun message => some (.of ⟨message, state⟩)
    else [none]
  | _ => [none]

/-- The effects send these messages to the learner `id`, and do nothing else. -/
@[path_simp] def Sends (log state : Log) (id : Int) (effects : List Effect) (messages : List Message) : Prop :=
  effects.flatMap (Effect.sent log state id) = messages.map some

/-- `sentDown` results from sending the messages to the learner `id`. -/
structure Sent (h : Host) (id : Int) (messages : List Message) (sentDown : Transcripts) : Prop where
  own : lines h.downlink h.receivedUp sentDown id = ((lines% h) id).map (·.add messages)
  others : ∀ j, j ≠ id → lines h.downlink h.receivedUp sentDown j = (lines% h) j

private theorem send_one
    (may : ∀ t ∈ (lines% h) id, MaySend c h.disk.acceptedEpoch h.state t [.of ⟨v, h.state⟩])
    (next : ∀ sentDown, Sent h id [.of ⟨v, h.state⟩] sentDown → env.Accepts post { h with sentDown } c effects) :
    env.Accepts post h c (.toLearner id v :: effects) := by
  refine .rely fun sane =>
    .effect (fun k link => (may ⟨k, _, _⟩ (congrArg (Option.map _) link)).imp_right And.left) ?_
  cases found : h.downlink id <;> simp only [Host.run, found, Memory.next]
  case none => exact next h.sentDown ⟨by simp [lines, found], fun _ _ => rfl⟩
  case some k =>
    refine next _ ⟨by simp [lines, found, Line.add], fun j other => ?_⟩
    have : ∀ link ∈ h.downlink j, link ≠ k := fun link same => by
      have := (sane.downlink j link same).1
      have := (sane.downlink id k found).1
      grind
    cases link : h.downlink j <;> simp_all [lines]

/-- Once the host has expanded any `SendLog`, no effect remains, or the next effect sends the next message. -/
private theorem Sends.head (sends : Sends h.disk.log h.state id effects messages)
    (done : messages = [] → env.Accepts post h c [])
    (more : ∀ v effects rest, messages = .of ⟨v, h.state⟩ :: rest → Sends h.disk.log h.state id effects rest →
      env.Accepts post h c (.toLearner id v :: effects)) : env.Accepts post h c effects := by
  have first {receiver v effects}
    (sends : Sends h.disk.log h.state id (.toLearner receiver v :: effects) messages) :
      env.Accepts post h c (.toLearner receiver v :: effects) := by
    cases messages <;> simp [Sends, Effect.sent] at sends
    exact sends.1.1 ▸ more v effects _ (by rw [sends.1.2]) sends.2
  induction effects with
  | nil => exact done (by simpa [Sends] using sends)
  | cons effect effects ih =>
    have real : none ∉ Effect.sent h.disk.log h.state id effect := fun member => by
      simpa using show none ∈ messages.map some from sends ▸ List.mem_append_left _ member
    cases effect with
    | toLearner => exact first sends
    | sendLog receiver after until' =>
      obtain rfl : receiver = id := by grind [Effect.sent]
      refine .sendLog ?_
      simp only [Sends, List.flatMap_cons, Effect.sent, if_true, Host.expand] at sends ⊢
      generalize List.drop _ _ = entries at sends
      cases entries
      · exact ih sends
      · exact first (by simpa [Sends, Effect.sent, withCommits, ← List.flatMap_def] using sends)
    | _ => exact absurd (.head _) real

/-- The contract accepts effects that only send allowed messages. -/
theorem Sends.accepts (sends : Sends h.disk.log h.state id effects messages)
    (may : ∀ t ∈ (lines% h) id, MaySend c h.disk.acceptedEpoch h.state t messages)
    (next : ∀ sentDown, Sent h id messages sentDown → post { h with sentDown } c) : env.Accepts post h c effects := by
  induction messages generalizing h effects with
  | nil =>
    exact sends.head (fun _ => .done (next h.sentDown ⟨by simp [Line.add], fun _ _ => rfl⟩)) nofun
  | cons message messages ih =>
    refine sends.head nofun fun v effects rest same sends => ?_
    cases same
    refine send_one (fun t isOpen => ⟨(may t isOpen).1, (may t isOpen).2.1, trivial⟩) fun middle first =>
      ih sends (fun _ added => ?_) fun sentDown later => next sentDown ⟨?_, fun j other => ?_⟩
    · obtain ⟨t, isOpen, rfl⟩ := Option.map_eq_some_iff.1 (first.own.symm.trans added)
      exact (may t isOpen).2.2
    · exact later.own.trans (by simp [first.own, Function.comp_def, Line.add])
    · exact (later.others j other).trans (first.others j other)

/-- The leader replaces the record of a learner, and sends it messages. -/
theorem Leader.send (leader : Leader env E x p h c) (puts : Puts p id q)
    (sends : Sends h.disk.log h.state id effects messages)
    (may : ∀ t ∈ (lines% h) id, MaySend c h.disk.acceptedEpoch h.state t messages)
    (ok : LinkOk x (recordOf q id) (((lines% h) id).map (·.add messages))) :
    env.Accepts (Replaces env E x p h id q) h c effects :=
  sends.accepts may fun _ sent => leader.replace puts (sent.own ▸ ok) sent.others

/-! ## Streams -/

theorem Flow.describes {marked} (flow : Flow lead state whole s) (sorted : Sorted lead.history)
    (mark : marked = false → ∀ z ∈ s.mark, last lead.floor ≤ z) : Describes lead state marked s := by
  obtain ⟨part, commit, upToDate, start, base, rfl, snapshot⟩ := flow
  rw [Describes, ← base, sorted.upTo_last ((List.prefix_append ..).trans part)]
  exact ⟨rfl, part, snapshot, fun done => ⟨upToDate done, commit⟩, mark⟩

/-- One more message on a connection whose stream has started. -/
theorem Flow.maySend (flow : Flow lead state whole (s.next message)) (leads : c.lead = some lead)
    (sorted : Sorted lead.history) (offer : offered t.down = some e) (known : stream t.up t.down = some s)
    (mark : s.mark = none → ∀ z ∈ (s.next message).mark, last lead.floor ≤ z)
    (later : MaySend c e state (t.add [message]) rest) : MaySend c e state t (message :: rest) :=
  ⟨fun _ => ⟨lead, leads, offer, _, stream_push known, flow.describes sorted fun unmarked =>
    mark (by simpa [isMarked, known] using unmarked)⟩, by simp only [MayOpen, stream_mode known]; nofun, later⟩

theorem Flow.proposal (flow : Flow lead state whole s) (part : whole ++ [entry] <+: lead.history) :
    Flow lead state (whole ++ [entry]) (s.next (.proposal entry)) :=
  have ⟨start, base, same, snapshot⟩ := flow.log
  ⟨part, flow.commit, flow.upToDate, start, base, by simp [Stream.next, ← same], snapshot⟩

theorem Flow.committed {z} (flow : Flow lead state whole s) (early : z ≤ last lead.floor) :
    Flow lead state whole (s.next (.commit z)) :=
  { flow with commit := by have := flow.commit; simp only [Stream.next, Zxid.max]; split <;> assumption }

/-- One more message to a learner in the forwarding set. -/
theorem Forwarding.send {proposed' informed'} (old : Forwarding (.sent e lead state proposed informed) l t e lead s)
    (leads : c.lead = some lead) (sorted : Sorted lead.history)
    (flow : Flow lead state (if l.isObserver then informed' else proposed') (s.next message)) :
    MaySend c e state t [message] ∧
      Forwarding (.sent e lead state proposed' informed') l (t.add [message]) e lead (s.next message) :=
  have ⟨_, marked⟩ := Option.isSome_iff_exists.1 old.marked
  ⟨flow.maySend leads sorted old.offer old.stream (by simp [marked]) trivial, rfl, rfl,
    offered_mono (List.prefix_append ..) old.offer, stream_push old.stream, by simp [Stream.next_mark marked], flow,
    old.acked, old.synced⟩

/-! ## Messages to all learners -/

private theorem send_each {list : List V} {send : V → List Effect} (unique : list.Pairwise (idOf · ≠ idOf ·))
    (messages : V → List Message) (sends : ∀ v, Sends h.disk.log h.state (idOf v) (send v) (messages v))
    (may : ∀ v ∈ list, ∀ t ∈ (lines% h) (idOf v), MaySend c h.disk.acceptedEpoch h.state t (messages v))
    (next : ∀ sentDown,
      (∀ v ∈ list, lines h.downlink h.receivedUp sentDown (idOf v) = ((lines% h) (idOf v)).map (·.add (messages v))) →
      (∀ j, (∀ v ∈ list, j ≠ idOf v) → lines h.downlink h.receivedUp sentDown j = (lines% h) j) →
      post { h with sentDown } c) : env.Accepts post h c (list.flatMap send) := by
  induction unique generalizing h with
  | nil => exact .done (next h.sentDown nofun fun _ _ => rfl)
  | @cons v list first _ ih =>
    refine .append ((sends v).accepts (may v (.head _)) fun middle sent =>
      ih sends (fun other member => ?_) fun sentDown later rest => next sentDown ?_ fun j none => ?_)
    · exact sent.others _ (first other member).symm ▸ may other (.tail _ member)
    · exact List.forall_mem_cons.2 ⟨(rest _ first).trans sent.own, fun other member =>
        sent.others _ (first other member).symm ▸ later other member⟩
    · exact (rest j fun other member => none other (.tail _ member)).trans (sent.others j (none v (.head _)))

/-- The leader sends at most one message to each learner in the forwarding set, and none to the others. -/
theorem Links.broadcast {send : V → List Effect} {proposed' informed'}
    (links : Links (.sent h.disk.acceptedEpoch lead h.state proposed informed) (records p) (lines% h))
    (leads : c.lead = some lead) (message : Record → Option Message)
    (sends : ∀ v, Sends h.disk.log h.state (idOf v) (send v)
      (if (record v).IsForwarded then (message (record v)).toList else []))
    (step : ∀ l s, Flow lead h.state (if l.isObserver then informed else proposed) s →
      Flow lead h.state (if l.isObserver then informed' else proposed') ((message l).elim s s.next))
    (next : ∀ sentDown, Links (.sent h.disk.acceptedEpoch lead h.state proposed' informed') (records p)
      (lines h.downlink h.receivedUp sentDown) → post { h with sentDown } c) :
    env.Accepts post h c ((learners p).flatMap send) := by
  refine .rely fun sane => ?_
  have each (l) (member : l ∈ records p) : let messages := if l.IsForwarded then (message l).toList else []
      (∀ t ∈ (lines% h) l.id, MaySend c h.disk.acceptedEpoch h.state t messages) ∧
      LinkOk (.sent h.disk.acceptedEpoch lead h.state proposed' informed') l
        (((lines% h) l.id).map (·.add messages)) := by
    have ok := links.each l member
    by_cases stage : l.IsForwarded
    · obtain ⟨t, _, _, s, isOpen, old⟩ := ok.whenForwarded stage
      cases old.epoch; cases old.leads
      have flow := step l s old.flow
      rw [if_pos stage, isOpen]
      cases found : message l <;> rw [found] at flow
      · exact ⟨fun _ _ => trivial, .forwarding (t := t) stage (by simp [Line.add]) { old with flow }⟩
      · have ⟨may, new⟩ := old.send leads (sane.lead _ leads).1 flow
        exact ⟨by rintro _ ⟨⟩; exact may, .forwarding stage rfl new⟩
    · simpa [if_neg stage, MaySend, Line.add] using
        ok.change (by simp) (by simp +contextual [Lead.KeepsFences]) (absurd · stage)
  exact send_each ((List.pairwise_map (f := record)).1 links.unique) _ sends
    (fun v member => (each _ (List.mem_map_of_mem member)).1)
    fun sentDown sent _ => next sentDown ⟨links.unique, List.forall_mem_map.2 fun v member =>
      (congrArg _ (sent v member)).mpr (each _ (List.mem_map_of_mem member)).2⟩

end Ensemble
