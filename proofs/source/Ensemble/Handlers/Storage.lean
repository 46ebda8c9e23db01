import Ensemble.Tactics.Walk
/-!
# Writes and their completion

Each write of an epoch or an entry keeps `Base`, and so does the event that reports writes as durable. Both roles use
these rules. One section says what the functions of membership.ts do to the fields.

`p` and `q` are states of the core, and `f` holds their fields. `h` is the host, and `c` is the contract's memory. `E`
says which completions may be pending, `K` is a postcondition, and `r` bounds the rank of a change of role. `x` is an
entry or a completion, and `z` is a zxid.
-/

namespace Ensemble
open Source Core Unfolding
variable {env : Env} {p v x durable then' : V} {E : Expect} {h : Host} {c : Memory} {r : Nat}
  {K : V → Host → Memory → Prop} {disk : Disk} {unsynced : List (Int × Disk)} {state : Log} {f : Fields}

/-! ## Outcomes are defined -/

@[simp] theorem persist_become : (Step.persist p durable then').get "become" = .undefined := by simp [Step.persist]
theorem ite_defined {test} [Decidable test] {a b : V} (yes : a ≠ .undefined) (no : b ≠ .undefined) :
    ite test a b ≠ .undefined := by split <;> assumption
/-- Proves that an outcome is not `undefined`. -/
macro "defined" : tactic => `(tactic| (intros; repeat' first | apply ite_defined | exact set_defined))

/-! ## The voters -/

attribute [folded] Membership.onLogged Membership.onDelivered Membership.withReplacedHistory Membership.isVotingMember

theorem Base.quorums (base : Base env E (fields p) disk unsynced state) :
    ((p.get "configuration").get "lastSeen").get "quorums" = ownQuorums env.config disk.log := base.configured.quorums

/-- A quorum that the core has counted is a quorum of the contract. -/
theorem Base.quorum {servers} {post : Int → Prop} (base : Base env E (fields p) disk unsynced state)
    (quorum : Quorum.isQuorum (Membership.quorumsOf p) servers) (each : ∀ m, servers m → post m) :
    HasQuorum (ownQuorums env.config disk.log) post := ⟨servers, base.quorums ▸ quorum, each⟩

theorem Env.valid (env : Env) (sane : Sane h c) : AreValid (ownQuorums env.config h.disk.log) := by
  unfold ownQuorums
  split
  · exact env.settings.quorums.after sane.voters
  · exact env.settings.quorums

@[simp] theorem onLogged_same : (Membership.onLogged env.config p x).get "role" = p.get "role" ∧
    (Membership.onLogged env.config p x).get "history" = p.get "history" := by
  simp [Membership.onLogged]

@[simp] theorem onLogged_fields :
    fields (Membership.onLogged env.config p x) = { fields p with known := (fields p).known.log env.config x } := by
  by_cases plain : x.get "configuration" = .undefined <;> by_cases enabled : AllowsReconfiguration env.config <;>
    simp [Membership.onLogged, Membership.isEnabled, Known.log, isReconfiguration, plain, enabled, fields, Known.of,
      Voters.of, quorumsOf]

@[simp] theorem onDelivered_role : (Membership.onDelivered p).get "role" = p.get "role" := by
  simp [Membership.onDelivered]

/-- The fields after `onDelivered`. -/
def Fields.onDelivered (f : Fields) : Fields :=
  { f with known := f.known.deliver (.of (History.committedZxid f.history)) }

@[simp] theorem onDelivered_fields : fields (Membership.onDelivered p) = (fields p).onDelivered := by
  path [Membership.onDelivered, Fields.onDelivered, Known.deliver, fields, Known.of, Voters.of]

@[simp] theorem withReplacedHistory_role {history} :
    (Membership.withReplacedHistory env.config p history v).get "role" = p.get "role" := by
  simp [Membership.withReplacedHistory]

/-- `v` is the configuration after this log. If it is undefined, it stands for that of zoo.cfg. -/
def Env.StartsWith (env : Env) (log : Log) (v : V) : Prop :=
  Voters.of (Js.orElse v (env.config.get "ensemble")) = .after env.config log

theorem IsReadFrom.starts {log} (read : IsReadFrom log v) (sorted : Sorted log)
    (enabled : AllowsReconfiguration env.config) : env.StartsWith log v := by
  cases found : lastReconfiguration log <;> simp only [IsReadFrom, found] at read <;>
    simp only [Env.StartsWith, Voters.after, quorumsAfter, versionOf, found]
  · simp [read, Voters.of, listedIn, env.settings.version enabled]
  have positive := Sorted.after (A := []) sorted (lastReconfiguration_mem found).1
  have defined : v ≠ .undefined := by
    rintro rfl
    exact Std.lt_irrefl (a := Zxid.zero) (read.2 ▸ positive :)
  simp [defined, Voters.of, read]

/-- The entries in memory after the version of `A` continue a log that has the configuration of `A`. -/
private theorem Mem.afterVersion {history log A z} (mem : Mem history log state) (sorted : Sorted log)
    (small : log.length < 2 ^ 53) (part : A <+: log) (inMemory : Zxid.of (history.get "base") ≤ last A)
    (version : Zxid.of z = versionOf A) : ∃ B, Voters.after env.config A = .after env.config B ∧
      B ++ Sequence.slice (history.get "entries") (.number (History.indexAfter history z)) .undefined = log := by
  obtain ⟨old, done, todo, rfl, -, holds, base, _⟩ := mem
  have ⟨early, late, same, before, after⟩ := sorted.split (.of z)
  rw [same] at holds sorted small part ⊢
  refine ⟨old ++ early, ?_, ?_⟩
  · obtain ⟨rest, rfl⟩ : old ++ early <+: A := sorted.prefix_of_le (by simp) part (by
      rcases log_cases early with rfl | ⟨_, x, rfl⟩
      · simpa [base] using inMemory
      · rw [← List.append_assoc, last_concat]
        exact Zxid.le_trans (version ▸ before x (by simp)) (sorted.prefix part).version_le)
    have within : rest <+: late := by simpa using part
    exact (sorted.prefix part).voters_eq fun x member => version ▸ after x (within.subset member)
  · change _ ++ Sequence.slice _ _ (.number ((history.get "entries").get "length").int) = _
    rw [indexAfter_eq holds sorted (by simp at small ⊢; omega) before after, holds.slice, holds.length]
    simp [-List.length_append]

/-- The core finds the right configurations if it starts from a prefix of the log that has all evicted entries. -/
theorem Mem.replaced {history log} (mem : Mem history log state) (sorted : Sorted log) (small : log.length < 2 ^ 53)
    (listed : ¬AllowsReconfiguration env.config → (fields p).known.lastSeen.quorums = listedIn env.config)
    (start : AllowsReconfiguration env.config →
      ∃ A, A <+: log ∧ Zxid.of (history.get "base") ≤ last A ∧ env.StartsWith A v) :
    ∃ known, fields (Membership.withReplacedHistory env.config p history v) = { fields p with history, known } ∧
      Configured env.config known log state := by
  unfold Membership.withReplacedHistory
  extract_lets +onlyGivenNames first later read
  by_cases enabled : AllowsReconfiguration env.config
  case neg =>
    exact ⟨_, by simp [Membership.isEnabled, enabled], listed, (absurd · enabled), (absurd · enabled)⟩
  have ⟨A, part, inMemory, (starts : Voters.of first = _)⟩ := start enabled
  have ⟨B, same, (whole : B ++ later = log)⟩ :=
    mem.afterVersion (env := env) sorted small part inMemory (congrArg Voters.version starts)
  have fits : Configured env.config ⟨.of first, .of first⟩ B [] := ⟨(absurd enabled ·), fun _ => starts.trans same,
    fun _ => ⟨B, List.nil_prefix, List.prefix_rfl, starts.trans same, .inl rfl⟩⟩
  have reads : Known.of read = later.foldl (Known.log env.config) ⟨.of first, .of first⟩ := by
    refine (List.foldl_hom Known.of fun known x => ?_).symm.trans (congrArg (later.foldl _) (by simp [Known.of]))
    by_cases plain : x.get "configuration" = .undefined <;>
      simp [Known.log, isReconfiguration, plain, enabled, Known.of, Voters.of, quorumsOf]
  refine ⟨_, ?_, (whole ▸ reads ▸ fits.appendAll later).deliver sorted mem.state_prefix⟩
  rw [if_neg (by simp [isEnabled_iff.2 enabled]), onDelivered_fields]
  simp [Fields.onDelivered, fields, (mem.committed sorted).1]

/-! ## Writes -/

/-- The fields after a write whose completion is `x`. -/
def Fields.push (f : Fields) (x : V) : Fields :=
  { f with nextToken := f.nextToken + 1, pending := Sequence.append x f.pending }

/-- The rule for any write. The rules below are its special cases. -/
theorem Good.persist (accepts : ∀ q, q.get "role" = p.get "role" →
    fields q = (fields p).push (Step.completionOf p then') →
    env.Accepts (K q) h c ((Write.of durable).map (.write (fields p).nextToken))) :
    Good env r K h c (Step.persist p durable then') := by
  have := accepts ((Step.persist p durable then').get "state") (by simp [Step.persist])
    (by simp [Step.persist, Fields.push]; simp [fields])
  rw [Good, show effects (Step.persist p durable then') = (Write.of durable).map (.write (fields p).nextToken) by
    simp [effects, Step.persist, Effect.of, fields]]
  exact this.mono fun _ _ => by simp [Ends]

/-- A write keeps `Base` if no other completion is live. -/
theorem Base.write {accepted current known history incomplete later disk' unsynced'}
    (base : Base env .idle f disk unsynced state)
    (epochs : accepted = disk'.acceptedEpoch ∧ current = disk'.currentEpoch) (mem : Mem history disk'.log later)
    (configured : Configured env.config known disk'.log later)
    (tokens : ∀ old ∈ unsynced', old ∈ unsynced ∨ old.1 = f.nextToken) (notEntries : E ≠ .entries)
    (new : (x.get "kind").str ≠ "Nothing" →
      (x.get "incarnation").int = f.incarnation ∧ E.Allows disk' unsynced' (f.nextToken + 1) f.nextToken x)
    (aware : IsAware env incomplete disk'.currentEpoch disk'.loss) :
    Base env E (Fields.push { f with accepted, current, known, history, incomplete } x) disk' unsynced' later :=
  { self := base.self
    configured
    aware
    accepted := epochs.1
    current := epochs.2
    mem
    tokens := by have := base.tokens; simp only [Fields.push]; grind
    queue := base.queue.push x nofun new
    chain := (absurd · notEntries) }

/-- A server promises an epoch. `q` is `p` with that acceptedEpoch. -/
theorem promise_good {q epoch} (base : Base env .idle (fields p) h.disk h.unsynced h.state)
    (later : h.disk.acceptedEpoch ≤ epoch)
    (next : ∀ stored unsynced, stored.get "role" = q.get "role" →
      Base env .last (fields stored) { h.disk with acceptedEpoch := epoch } unsynced h.state →
      K stored { h with disk := { h.disk with acceptedEpoch := epoch }, unsynced }
        (c.next h (.write 0 (.accepted epoch))))
    (write : Write.of durable = [.accepted epoch] ∧ then' = .string "PromiseStored" := by path)
    (changed : fields q = { fields p with accepted := epoch } := by path [fields]) :
    Good env r K h c (Step.persist q durable then') := by
  refine .persist fun stored role same => ?_
  rw [write.1]
  refine .effect later (.done (next stored _ role ?_))
  have incarnation : (q.get "incarnation").int = _ := congrArg Fields.incarnation changed
  rw [same, changed]
  exact base.write ⟨rfl, base.current⟩ base.mem base.configured (by simp +contextual) nofun
    (by simp [Expect.Allows, write.2, incarnation]) base.aware

/-- A server adopts the promised epoch. `q` is `p` with that currentEpoch. -/
theorem adopt_good {q epoch} (base : Base env .idle (fields p) h.disk h.unsynced h.state)
    (promised : epoch = h.disk.acceptedEpoch) (may : Allows env.config env.n h c (.write 0 (.current epoch)))
    (next : ∀ stored unsynced, stored.get "role" = q.get "role" →
      Base env .last (fields stored) { h.disk with currentEpoch := epoch, loss := none } unsynced h.state →
      K stored { h with disk := { h.disk with currentEpoch := epoch, loss := none }, unsynced }
        (c.next h (.write 0 (.current epoch))))
    (write : Write.of durable = [.current epoch] ∧ then' = .string "EpochStored" := by path)
    (changed : fields q = { fields p with current := epoch, incomplete := .undefined } := by path [fields]) :
    Good env r K h c (Step.persist q durable then') := by
  refine .persist fun stored role same => ?_
  rw [write.1]
  refine .effect may (.done (next stored _ role ?_))
  have incarnation : (q.get "incarnation").int = _ := congrArg Fields.incarnation changed
  rw [same, changed]
  exact base.write ⟨base.accepted, rfl⟩ base.mem base.configured (by simp +contextual) nofun
    (by simp [Expect.Allows, write.2, Disk.HasAdopted, incarnation, promised]) (by constructor <;> simp)

theorem Reaches.append {z token} (reaches : Reaches disk unsynced z) (later : last disk.log < zxidOf x) :
    Reaches { disk with log := disk.log ++ [x] } ((token, disk) :: unsynced) z :=
  ⟨by have := reaches.1; simp; grind, List.forall_mem_cons.2 reaches⟩

/-- A server appends the entry `x` to its log. `q` is `p` with that entry in its history and configurations. -/
theorem log_good {q} (base : Base env .entries (fields p) h.disk h.unsynced h.state)
    (may : MayLog h c (h.disk.log ++ [x])) (later : last h.disk.log < zxidOf x)
    (next : ∀ stored token, stored.get "role" = q.get "role" →
      (fields stored).known = (fields p).known.log env.config x →
      Base env .entries (fields stored) { h.disk with log := h.disk.log ++ [x] }
        ((token, h.disk) :: h.unsynced) h.state →
      K stored (h.run (.write token (.append x))) c)
    (write : Write.of durable = [.append x] ∧ (then' = .undefined ∨ then' = .string "ProposalStored") := by path)
    (appended : fields q = { fields p with
      history := History.append (p.get "history") x, known := (fields p).known.log env.config x } := by path) :
    Good env r K h c (Step.persist q durable then') := by
  refine .rely fun sane => .persist fun stored role same => ?_
  rw [write.1]
  refine .effect may (.done (next stored _ role (by rw [same, appended]; rfl) ?_))
  have mem : Mem (History.append (p.get "history") x) _ _ := base.mem.append x
  have tokens := base.tokens
  have ⟨adopted, chain⟩ := base.chain rfl
  rw [same, appended]
  refine { base with
    mem
    configured := base.configured.append x
    tokens := by simp only [Fields.push]; grind
    queue := base.queue.push _ (fun token y early ⟨entry, reaches⟩ => ⟨entry, ?_⟩) ?_
    chain := fun _ => ⟨adopted, List.forall_mem_cons.2
      ⟨⟨adopted.1, by simp⟩, fun old member => (chain old member).imp_right (·.trans (by simp))⟩⟩ }
  · rw [List.filter_cons_of_pos (by simpa)]
    exact reaches.append later
  rcases write.2 with rfl | rfl
  · simp
  have incarnation := congrArg Fields.incarnation appended
  have history : q.get "history" = _ := congrArg Fields.history appended
  have ends := mem.lastZxid (sane.sorted.concat later)
  refine fun _ => ⟨by simpa [fields] using incarnation, by simp, ?_, ?_⟩
  · simp [zxidOf, history, ends, -of_entry]
  · intro old member
    simp at member
    grind

/-- A server delivers the entries `es`. `q` is `p` with those entries marked as delivered. -/
theorem Base.deliver {es : Log} {q} (base : Base env E (fields p) disk unsynced state) (sorted : Sorted disk.log)
    (part : state ++ es <+: disk.log)
    (delivered : fields q = Fields.onDelivered { fields p with
      history := History.deliver (p.get "history") es.length ((env.config.get "limits").get "committedWindow").int
    } := by simp +zetaDelta) :
    Base env E (fields q) disk unsynced (state ++ es) ∧
      (fields q).known = (fields p).known.deliver (last (state ++ es)) := by
  have mem : Mem (History.deliver (p.get "history") _ _) _ _ := base.mem.deliver sorted part env.settings.window
  rw [delivered, Fields.onDelivered, (mem.committed sorted).1]
  exact ⟨{ base with mem, configured := base.configured.deliver sorted part }, rfl⟩

@[simp] theorem of_untrusted : Zxid.of Core.Zxid.UNTRUSTED = .untrusted := of_zxid
attribute [folded] Core.Zxid.UNTRUSTED

attribute [folded] ElectionIncomplete.canSupport

/-- A server with a lost disk supports no candidate. -/
theorem Base.abstains (base : Base env E (fields p) disk unsynced state) (lost : disk.loss ≠ none) (rules vote) :
    ElectionIncomplete.canSupport rules p vote = false := by
  have incomplete := base.aware.lost lost
  simp only [fields] at incomplete
  simp [ElectionIncomplete.canSupport, incomplete]

/-! ## Completion -/

theorem Reaches.filter {z test} (reaches : Reaches disk unsynced z) : Reaches disk (unsynced.filter test) z :=
  ⟨reaches.1, fun old member => reaches.2 old (List.mem_filter.1 member).1⟩

/-- `Base` survives when writes become durable. -/
theorem Base.filter {test} (base : Base env E f disk unsynced state) :
    Base env E f disk (unsynced.filter test) state :=
  { base with
    tokens := fun old member => base.tokens old (List.mem_filter.1 member).1
    chain := fun same => (base.chain same).imp_right fun all old member => all old (List.mem_filter.1 member).1
    queue := base.queue.mono fun token x allows => by
      cases E with
      | idle | last => exact allows
      | entries => exact ⟨allows.1, allows.2.1, fun old member => allows.2.2 old (by simp at member ⊢; grind)⟩ }

theorem forEach_nil {handler} : Step.forEach [] handler p = Step.stay p .undefined := by
  rw [Step.forEach, show Js.depth = (2 ^ 64 - 1) + 1 by with_unfolding_all rfl]
  rfl

/-- `real` covers a handler that returns `undefined`, which `forEach` would replace with `stay`. -/
theorem Good.forEach_one {handler} (good : Good env r K h c (handler p x)) (real : ∀ h c, ¬K .undefined h c) :
    Good env r K h c (Step.forEach [x] handler p) := by
  rw [Step.forEach, show Js.depth = (2 ^ 64 - 1) + 1 by with_unfolding_all rfl, Js.fix]
  by_cases missing : handler p x = .undefined
  · simp [Good, effects, Js.index, missing] at good ⊢
    exact Accepts.mono good fun _ _ => by simp [Ends, real]
  · simpa [Js.index, missing] using good

/-- The completion has an action, and the server has not changed its role since the write. -/
@[path_simp] private def IsLive (f : Fields) (x : V) : Prop :=
  (x.get "kind").str ≠ "Nothing" ∧ (x.get "incarnation").int = f.incarnation

/-- The core removes the oldest completions from its queue. The fields `f` become `rest`. -/
private structure Completes (env : Env) (E : Expect) (f rest : Fields) (h : Host) (completed : List V) : Prop where
  base : Base env E rest h.disk h.unsynced h.state
  entry : ∀ x ∈ completed, IsLive f x → (x.get "kind").str = "Entry" →
    E = .entries ∧ Reaches h.disk h.unsynced (zxidOf x)
  /-- A continuation belongs to the last write, so it is the only live completion. -/
  continuation : ∀ x others, (x :: others).Sublist completed → (∀ y ∈ x :: others, IsLive f y) →
    (x.get "kind").str ≠ "Entry" → E = .last ∧ others = [] ∧ Base env .idle rest h.disk h.unsynced h.state ∧
      h.unsynced = [] ∧ ((x.get "kind").str = "EpochStored" → h.disk.HasAdopted)

/-- The core may complete the oldest `count` writes if they are durable. -/
private theorem Base.complete {count : Int} (base : Base env E f h.disk h.unsynced h.state)
    (within : 0 ≤ count ∧ count ≤ (f.pending.get "length").int)
    (durable : ∀ old ∈ h.unsynced, f.nextToken - (f.pending.get "length").int + count ≤ old.1) :
    Completes env E f { f with pending := Sequence.drop count f.pending } h
      (Sequence.slice f.pending (.number 0) (.number count)) := by
  have ⟨l, holds, all⟩ := base.queue
  obtain ⟨count, rfl⟩ := Int.eq_ofNat_of_zero_le within.1
  rw [holds.length] at within durable
  rw [show Sequence.slice _ _ _ = l.take count by simp [holds.slice]]
  have rest (E') (weaker : E' = E ∨ E' = .idle ∧ count = l.length) :
      Base env E' { f with pending := Sequence.drop count f.pending } h.disk h.unsynced h.state := by
    refine { base with
      chain := fun same => base.chain (by grind)
      queue := ⟨_, holds.drop count, fun i x found live => ?_⟩ }
    have := all (count + i) x (by simpa using found) live
    grind
  have allowed (i : Nat) (x) (found : l[i]? = some x) (live : IsLive f x) := (all i x found live.1).2 live.2
  have position (x) (member : x ∈ l.take count) : ∃ i < count, l[i]? = some x := by
    have ⟨i, found⟩ := List.getElem?_of_mem member
    grind
  refine ⟨rest E (.inl rfl), fun x member live entry => ?_, fun x others part live other => ?_⟩
  · have ⟨i, early, found⟩ := position x member
    match E, allowed i x found live with
    | .last, ⟨_, other, _⟩ => exact absurd entry other
    | .entries, ⟨_, reaches⟩ =>
      rw [List.filter_eq_self.2 fun old member => by have := durable old member; simp; omega] at reaches
      exact ⟨rfl, reaches⟩
  have ⟨before, after, same, member, later⟩ := List.cons_sublist_iff.1 part
  have ⟨i, early, found⟩ := List.getElem_of_mem member
  have size := congrArg List.length same
  simp at size
  match E, allowed i x (by have := congrArg (·[i]?) same; grind) (live x (by simp)) with
  | .entries, ⟨entry, _⟩ => exact absurd entry other
  | .last, ⟨isLast, _, adopted⟩ =>
    refine ⟨rfl, List.eq_nil_of_length_eq_zero (by have := later.length_le; omega), rest _ (.inr ⟨rfl, by omega⟩),
      List.eq_nil_iff_forall_not_mem.2 fun old member => ?_, adopted⟩
    have := durable old member
    have := base.tokens old member
    omega

local grind_pattern List.filter_sublist => l.filter p

/--
The rule for the event `Persisted`, which `h` already reflects. The core does nothing, or continues after its last
write, or acknowledges durable entries. Each role proves these three cases.
-/
theorem persisted_good {token} (base : Base env E (fields p) h.disk h.unsynced h.state)
    (done : ∀ old ∈ h.unsynced, token < old.1)
    (nothing : ∀ q, q.get "role" = p.get "role" → (fields q).known = (fields p).known →
      Base env E (fields q) h.disk h.unsynced h.state → K q h c)
    (stored : E = .last → ∀ q kind, q.get "role" = p.get "role" → (fields q).known = (fields p).known →
      Base env .idle (fields q) h.disk h.unsynced h.state → h.unsynced = [] →
      (kind = "EpochStored" → h.disk.HasAdopted) →
      Good env r K h c (Peer.onStored env.config q kind))
    (entries : E = .entries → ∀ q zxids, q.get "role" = p.get "role" → (fields q).known = (fields p).known →
      Base env E (fields q) h.disk h.unsynced h.state → (∀ z ∈ zxids, Reaches h.disk h.unsynced (.of z)) →
      Good env r K h c (Peer.onProposalsStored env.config q zxids))
    (real : ∀ h c, ¬K .undefined h c := by assumption) :
    Good env r K h c (Peer.onPersisted env.config p token) := by
  walk [nothing] with
  | Step.forEach ?continuations _ ?next =>
    let length := ((p.get "pending").get "length").int
    let count := min (token - ((p.get "nextToken").int - length) + 1) length
    let completed := Sequence.slice (p.get "pending") (.number 0) (.number count)
    have role : next.get "role" = p.get "role" := by path
    have known : (fields next).known = (fields p).known := by path
    have completes : Completes env E (fields p) (fields next) h completed := by
      rw [show fields next = { fields p with pending := Sequence.drop count (p.get "pending") } by
        simp +zetaDelta <;> path [fields]]
      exact base.complete (by path [fields]) (by path [done, fields])
    have part : continuations.Sublist completed := by path
    have live : ∀ x ∈ continuations, IsLive (fields p) x ∧ (x.get "kind").str ≠ "Entry" := by path [fields]
    have entry := completes.entry
    simp only [IsLive, fields] at entry
    clear_value continuations
    cases continuations with
    | nil =>
      rw [forEach_nil]
      walk [nothing, completes.base] with
      | Peer.onProposalsStored _ _ _ =>
        refine entries (by path [entry]) _ _ role known completes.base fun z member => ?_
        have ⟨x, member, live, kind, same⟩ :
            ∃ x ∈ completed, IsLive (fields p) x ∧ (x.get "kind").str = "Entry" ∧ x.get "zxid" = z := by
          path [member, fields]
        exact same ▸ (completes.entry x member live kind).2
    | cons x others =>
      obtain ⟨last, rfl, idle, durable, adopted⟩ :=
        completes.continuation x others part (fun y member => (live y member).1) (live x (by simp)).2
      refine .mono (.forEach_one (stored last _ _ role known idle durable adopted) real) fun _ _ _ _ => ?_
      walk given [entry, last]

end Ensemble
