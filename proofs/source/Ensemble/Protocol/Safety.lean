import Ensemble.Protocol.Implements
import Ensemble.Protocol.Preservation
/-!
# If `step` obeys the contract, every ensemble is safe

Implements.lean states what the files in Handlers/ must prove about one server. From that, an induction on `Reachable`
shows that every reachable world satisfies `WorldOk`. That is `Inv` and, for each server, a proof that the contract
accepts the effects that its host has yet to execute. `Safe` follows, mainly because every state is committed.

`w` is a world or its hosts, and `g` is the ghost state. `n` and `m` are servers, `h` is a host, `c` its memory, and
`cs` gives the memories of all servers. `Q` is the quorum system.
-/

namespace Ensemble
variable {Q : QuorumSystem} {g : Ghost} {cs : Int → Memory}

/-- Follows a proof of `Accepts` through its `commit` and `rely` steps, which the host does not see. If no effect
remains, `post` holds. Otherwise the next effect is `SendLog` or is allowed, the invariant holds after it, and the
contract accepts the later effects. -/
theorem At.advance {w n h c post todo} (q : IsQuorumSystem Q) (accepts : Accepts Q n post h c todo)
    (small : h.disk.log.length < 2 ^ 30) (inv : At Q w cs n g h c) :
    ∃ g c, match todo with
      | [] => At Q w cs n g h c ∧ post h c
      | effect :: later => (effect matches .sendLog .. ∨ ∃ before, Allows Q n h before effect) ∧
        At Q w cs n g (h.run effect) c ∧ Accepts Q n post (h.run effect) c (h.expand effect ++ later) := by
  induction accepts generalizing g with
  | done holds => exact ⟨g, _, inv, holds⟩
  | @effect _ _ effect _ allowed later =>
    have ⟨g', next⟩ := inv.effect q allowed
    refine ⟨g', _, .inr ⟨_, allowed⟩, next, ?_⟩
    cases effect with
    | sendLog => exact allowed.elim
    | _ => exact later
  | sendLog later => exact ⟨g, _, .inl rfl, inv, later⟩
  | commit _ _ leading may _ ih => exact (inv.commit q leading may).elim fun _ => ih small
  | rely _ ih => exact ih (inv.sane small) small inv

/-- At first only epoch 0 is started, and no server has voted or acknowledged. -/
def Ghost.empty : Ghost where
  started e := e = 0
  leader _ := 0
  history _ := []
  initial _ := []
  candidate _ := none
  vote _ _ _ := False
  counted _ _ := False
  holds _ _ _ := False
  chosen _ _ := False
  predates _ _ := False
  fresh _ _ := False

theorem Inv.initially : Inv Q .empty (fun _ => {}) (fun _ => {}) where
  ghost := by constructor <;> simp [Ghost.empty, Sorted, Ghost.Alive, Ghost.IsViable, Ghost.Misses, Zxid.zero] <;> omega
  hosts n := {
    disks := List.forall_mem_singleton.2 {
      nonneg := Int.le_refl 0
      current_le_accepted := Int.le_refl 0
      source := ⟨0, rfl, fun _ => Int.le_refl 0, Int.le_refl 0, List.prefix_rfl⟩
      older := fun _ e L ⟨nonneg, _⟩ earlier => absurd earlier (Int.not_lt.2 nonneg)
      backs := fun _ _ => by constructor <;> simp [Ghost.empty, Ghost.IsBound] }
    promise := nofun
    lead := nofun
    states := List.forall_mem_singleton.2 (.inl rfl)
    proposals := nofun
    broadcasts := fun _ _ => rfl
    uplink := nofun
    downlink := nofun
    offers := nofun
    lost := absurd rfl }
  wires k := by constructor <;> simp [wire, Ghost.empty, Transcripts.on, DownOk, IsAmongSent, IsPrefixOfSent]

/-- Every state that a state machine has ever had is committed. -/
theorem Inv.committed {w n state} (inv : Inv Q g w cs) (member : state ∈ (w n).states) : g.Committed state :=
  (inv.hosts n).states state (.tail _ member)

theorem Inv.applied {w n state} (inv : Inv Q g w cs) : (w n).MayApply state → g.Committed state
  | ⟨_, member, part⟩ => .prefix part ((List.mem_cons.1 member).elim .inl inv.committed)

/-- If an entry follows a log of earlier epochs, then the leader that proposed it had delivered that log. -/
theorem Inv.delivered_before {w e older entry} (inv : Inv Q g w cs) (part : older <+: g.history e)
    (member : entry ∈ g.history e) (earlier : (last older).epoch < epochOf entry) :
    ∃ m, ∃ proposal ∈ (w m).proposals, older <+: proposal.state := by
  have ⟨B, C, split⟩ := List.append_of_mem member
  have upToEntry : B ++ [entry] <+: g.history e := ⟨C, by simp [split]⟩
  have origin := inv.ghost.origin e B entry upToEntry
  have known : entry ∈ g.history (epochOf entry) := origin.subset (by simp)
  have shorter : last older ≤ last (B ++ [entry]) := Zxid.le_iff.2 (.inl (by simpa [epochOf] using earlier))
  have within := (inv.ghost.prefix_of_le part upToEntry shorter).trans origin
  have inherited : older <+: g.initial (epochOf entry) := by
    rcases log_cases older with rfl | ⟨A, x, rfl⟩
    · exact List.nil_prefix
    have old := (inv.ghost.inherited _ x).2 ⟨within.subset (by simp), by simpa [epochOf] using earlier⟩
    have initial := inv.ghost.initial (epochOf entry)
    exact inv.ghost.prefix_of_le within initial (by simpa using ((inv.ghost.sorted _).prefix initial).le_last old)
  have own := inv.hosts (g.leader (epochOf entry))
  have notInherited : entry ∉ g.initial (epochOf entry) := by simp [inv.ghost.inherited]
  rw [own.broadcasts _ ⟨inv.ghost.started_of_mem known, rfl⟩] at known
  have broadcast : entry ∈ (w (g.leader (epochOf entry))).broadcasts := by simpa [notInherited] using known
  have ⟨proposal, recorded, same⟩ := List.mem_map.1 broadcast
  exact ⟨_, proposal, recorded, inherited.trans (inv.ghost.chosen_initial (same ▸ (own.proposals _ recorded).right))⟩

/-- The host has recorded its state, and the state at each of its proposals. -/
def Host.IsRecorded (h : Host) : Prop := h.state ∈ [] :: h.states ∧ ∀ each ∈ h.proposals, each.state ∈ [] :: h.states

theorem Moves.isRecorded {quorums w n server next} (moves : Moves quorums w n server next)
    (recorded : server.host.IsRecorded) : next.host.IsRecorded := by
  cases moves with
  | event _ _ _ reports => cases reports <;> exact recorded
  | effect effect => cases effect <;> grind [Host.run, Host.IsRecorded]
  | trim => exact recorded
  | restart => grind [Server.afterStep, Host.restart, Host.IsRecorded]

theorem Reachable.isRecorded {quorums w} (reachable : Reachable quorums w) (n) : (w n).host.IsRecorded := by
  induction reachable generalizing n with
  | initially => exact ⟨.head _, nofun⟩
  | step _ moves _ ih =>
    dsimp only
    split
    · exact moves.isRecorded (ih _)
    · exact ih n

theorem Inv.at {w} (inv : Inv Q g w cs) (n) : At Q w cs n g (w n) (cs n) := by rwa [At, put_old, put_old]

/-- The core obeys the contract under all settings that the theorem allows. -/
def IsImplemented (Q : QuorumSystem) (quorums : V) : Prop :=
  ∀ n config, Settings quorums n config → ∃ Coupled, Implements Q n quorums config Coupled

/-- The running core of server `n` obeys the contract, and the contract accepts its pending effects. A restart may
change the settings, and with them the relation `Coupled`. -/
def Server.IsObeying (server : Server) (Q : QuorumSystem) (quorums : V) (n : Int) (c : Memory) : Prop :=
  ∃ Coupled, Implements Q n quorums server.config Coupled ∧
    Accepts Q n (Coupled server.peer) server.host c server.todo

/-- The invariant of a world: `Inv` for its hosts, and the contract for its cores. -/
structure WorldOk (Q : QuorumSystem) (quorums : V) (g : Ghost) (w : World) (cs : Int → Memory) : Prop where
  inv : Inv Q g (fun n => (w n).host) cs
  small : ∀ n, (w n).host.disk.log.length < 2 ^ 30
  obeys : ∀ n, (w n).IsObeying Q quorums n (cs n)

namespace WorldOk
variable {quorums : V} {w : World}

/-- One move of server `n` preserves the invariant, and the contract accepts the effects that are then pending. -/
theorem move {n next} (ok : WorldOk Q quorums g w cs) (q : IsQuorumSystem Q) (implemented : IsImplemented Q quorums)
    (moves : Moves quorums w n (w n) next) :
    ∃ g' c, At Q (fun m => (w m).host) cs n g' next.host c ∧ next.IsObeying Q quorums n c := by
  have ⟨Coupled, code, pending⟩ := ok.obeys n
  have advance {todo} (same : (w n).todo = todo) := (ok.inv.at n).advance q (same ▸ pending) (ok.small n) (todo := todo)
  cases moves with
  | event event host idle reports received fixed =>
    have hosts : put (fun m => (w m).host) n (w n).host = fun m => (w m).host := put_old (all := fun m => (w m).host)
    have ⟨g, c, inv, coupled⟩ := advance idle
    have inv := inv.event q reports (hosts.symm ▸ received.fromLeaders) (hosts.symm ▸ received.fromLearners)
    exact ⟨g, c, inv, Coupled, code, code.event _ _ _ _ _ coupled reports fixed⟩
  | effect effect later first =>
    have ⟨g, c, _, inv, accepts⟩ := advance first
    exact ⟨g, c, inv, Coupled, code, accepts⟩
  | trim weigh maxWeight idle =>
    have ⟨g, c, inv, coupled⟩ := advance idle
    exact ⟨g, c, inv, Coupled, code, idle ▸ code.trim _ _ _ _ _ coupled⟩
  | restart config event disk snapshot applied rest settings possible recovers fixed earlier =>
    have ⟨Coupled, code⟩ := implemented n config settings
    have valid := possible.elim (ok.inv.hosts n).afterCrash ((ok.inv.hosts n).afterLoss ok.inv.ghost)
    exact ⟨g, _, (ok.inv.at n).restart q valid (earlier.elim fun _ => ok.inv.applied),
      Coupled, code, code.restart _ _ _ _ _ _ recovers fixed⟩

/-- If every server obeys the contract, every reachable world satisfies the invariant. -/
theorem of_reachable (q : IsQuorumSystem Q) (implemented : IsImplemented Q quorums) (reachable : Reachable quorums w) :
    ∃ g cs, WorldOk Q quorums g w cs := by
  induction reachable with
  | initially config settings =>
    exact ⟨_, _, .initially, by simp,
      fun n => (implemented n _ (settings n)).imp fun _ code => ⟨code, .done code.initially⟩⟩
  | @step w n next _ moves staysSmall ih =>
    have ⟨g, cs, ok⟩ := ih
    have ⟨g', c, inv, obeys⟩ := ok.move q implemented moves
    refine ⟨g', put cs n c, by simp only [apply_ite Server.host]; exact inv, by have := ok.small; grind,
      fun m => ?_⟩
    by_cases same : m = n
    · simpa [same] using obeys
    · simpa [put, same] using ok.obeys m

/-- A world that satisfies the invariant is safe, if the core's `isQuorum` accepts the quorums of `Q`. -/
theorem safe (ok : WorldOk Q quorums g w cs) (q : IsQuorumSystem Q) (reachable : Reachable quorums w)
    (members : ∀ {p}, Q p → ∃ isMember, Core.Quorum.isQuorum quorums isMember ∧ ∀ n, isMember n → p n)
    (keeps : Q.IsKeptBy = KeepsVoters quorums) : Safe quorums w where
  agreement _ _ _ _ first second := ok.inv.ghost.agreement q (ok.inv.applied first) (ok.inv.applied second)
  order _ _ member :=
    have ⟨e, part⟩ := ok.inv.ghost.committed_history q (ok.inv.applied member)
    (ok.inv.ghost.sorted e).prefix part
  -- A quorum has acknowledged a chosen log that contains the entry, and each disk keeps what its server acknowledged.
  durability _ state recorded entry member := by
    obtain rfl | ⟨e, log, chosen, part⟩ := ok.inv.applied recorded
    · cases member
    have ⟨isMember, quorum, holds⟩ := members (q.voters (ok.inv.ghost.chosen_quorum chosen))
    refine ⟨isMember, quorum, fun n disk inQuorum possible intact => ?_⟩
    have ⟨voter, holds⟩ := holds n inQuorum
    have valid := ((ok.inv.hosts n).afterCrash possible).backs voter intact
    exact (part.trans (valid.keeps e log (ok.inv.ghost.chosen_alive q chosen) holds)).subset member
  appliedIsLogged n _ idle part := by
    have ⟨_, code, pending⟩ := ok.obeys n
    have ⟨_, _, _, coupled⟩ := (ok.inv.at n).advance q (idle ▸ pending) (ok.small n) (todo := [])
    exact part.trans (code.applied _ _ _ coupled)
  sameVoters n idle := by
    have ⟨_, code, pending⟩ := ok.obeys n
    have ⟨_, _, _, coupled⟩ := (ok.inv.at n).advance q (idle ▸ pending) (ok.small n) (todo := [])
    exact code.voters _ _ _ coupled
  sameVotersApplied _ _ recorded entry member :=
    have ⟨e, part⟩ := ok.inv.ghost.committed_history q (ok.inv.applied recorded)
    keeps ▸ (ok.inv.ghost.entries e entry (part.subset member)).right
  olderEpochsAreDelivered n disk older possible part entry member earlier :=
    have ⟨_, source⟩ := ((ok.inv.hosts n).afterCrash possible).source
    have ⟨m, _, proposed, within⟩ := ok.inv.delivered_before (part.trans source.log) (source.log.subset member) earlier
    ⟨m, _, (reachable.isRecorded m).right _ proposed, within⟩
  -- The contract allows the next effect, and its rules for both effects demand this zxid.
  snapshotZxid n effect later zxid first isSnapshot := by
    have ⟨_, _, pending⟩ := ok.obeys n
    have ⟨_, _, next, _⟩ := (ok.inv.at n).advance q (first ▸ pending) (ok.small n) (todo := effect :: later)
    obtain rfl | ⟨_, _, rfl⟩ := isSnapshot <;> exact (next.resolve_left nofun).elim fun _ => And.left

end WorldOk
end Ensemble
