import Ensemble.Handlers.History
/-!
# The configurations that a server reads from its log

The core keeps two configurations, `committed` and `lastSeen`, and updates them whenever its history changes. This file
defines when they fit the log and the state machine, and shows that each update keeps them so. Storage.lean relates
these updates to the functions of membership.ts.

`config` is the server's `CoreConfig`, `known` holds its two configurations, `x` is an entry, and capitals are logs.
-/

namespace Ensemble
open Source Core

/-- The part of a configuration that matters for safety. -/
structure Voters where
  quorums : V
  version : Zxid

def Voters.of (configuration : V) : Voters := ⟨configuration.get "quorums", .of (configuration.get "version")⟩

/-- The zxid of the last reconfiguration in the log, or zero if it has none. -/
def versionOf (log : Log) : Zxid := ((lastReconfiguration log).map zxidOf).getD .zero

/-- The last configuration in the log, or that of zoo.cfg if it has none. -/
def Voters.after (config : V) (log : Log) : Voters := ⟨quorumsAfter (listedIn config) log, versionOf log⟩

/-- The field `configuration` of a `Peer`. -/
structure Known where
  (committed lastSeen : Voters)

def Known.of (value : V) : Known := ⟨.of (value.get "committed"), .of (value.get "lastSeen")⟩

/-- The configurations after the server has logged an entry. -/
def Known.log (config : V) (known : Known) (x : V) : Known :=
  if AllowsReconfiguration config ∧ isReconfiguration x then ⟨known.lastSeen, quorumsOf x, zxidOf x⟩ else known

/-- The configurations after the server has delivered all entries up to the zxid. -/
def Known.deliver (known : Known) (zxid : Zxid) : Known := { known with
  committed :=
    if known.committed.version < known.lastSeen.version ∧ known.lastSeen.version ≤ zxid then known.lastSeen
    else known.committed }

/-- The configurations fit the log and the state machine. -/
structure Configured (config : V) (known : Known) (log state : Log) : Prop where
  listed : ¬AllowsReconfiguration config → known.lastSeen.quorums = listedIn config
  lastSeen : AllowsReconfiguration config → known.lastSeen = .after config log
  /-- `committed` comes from the whole log, or from the part before an undelivered last reconfiguration. -/
  committed : AllowsReconfiguration config → ∃ A, state <+: A ∧ A <+: log ∧ known.committed = .after config A ∧
    (A = log ∨ ∃ x, A ++ [x] <+: log ∧ zxidOf x = known.lastSeen.version)

variable {config x : V} {known : Known} {A B log state later : Log}

/-! ## The version of a log -/

@[simp] theorem versionOf_nil : versionOf [] = .zero := rfl

theorem Voters.after_concat : Voters.after config (A ++ [x]) =
    if isReconfiguration x then ⟨quorumsOf x, zxidOf x⟩ else .after config A := by
  split <;> simp [Voters.after, quorumsAfter, versionOf, lastReconfiguration_concat, *]

theorem version_prefix (A : Log) : ∃ B, B <+: A ∧ last B = versionOf A := by
  cases found : lastReconfiguration A <;> rw [versionOf, found]
  · exact ⟨[], by simp⟩
  · obtain ⟨B, C, rfl⟩ := List.append_of_mem (lastReconfiguration_mem found).1
    exact ⟨B ++ [_], ⟨C, by simp⟩, last_concat⟩

theorem Sorted.version_le (sorted : Sorted A) : versionOf A ≤ last A :=
  have ⟨_, part, ends⟩ := version_prefix A
  ends ▸ sorted.last_le part

theorem Sorted.le_version (sorted : Sorted A) (member : x ∈ A) (changes : isReconfiguration x) :
    zxidOf x ≤ versionOf A :=
  Sorted.le_last (A := A.filter isReconfiguration)
    (List.Pairwise.sublist ((List.filter_sublist.map _).cons_cons _) sorted) (List.mem_filter.2 ⟨member, changes⟩)

/-- Exactly the logs with a reconfiguration have a version after zero. -/
theorem Sorted.version_pos (sorted : Sorted A) : .zero < versionOf A ↔ A.any isReconfiguration := by
  cases found : lastReconfiguration A
  · simp only [versionOf, found, lastReconfiguration_none.1 found]
    decide
  · have ⟨member, changes⟩ := lastReconfiguration_mem found
    rw [versionOf, found]
    exact iff_of_true (Sorted.after (A := []) sorted member) (List.any_eq_true.2 ⟨_, member, changes⟩)

/-- Entries after the version do not change the configuration. -/
theorem Sorted.voters_eq (sorted : Sorted (A ++ B)) (late : ∀ x ∈ B, versionOf (A ++ B) < zxidOf x) :
    Voters.after config (A ++ B) = .after config A := by
  have plain (x) (member : x ∈ B) : ¬isReconfiguration x := fun changes =>
    Std.not_le.2 (late x member) (sorted.le_version (by simp [member]) changes)
  simp only [Voters.after, quorumsAfter, versionOf, lastReconfiguration_plain plain]

/-! ## Configurations that fit a log -/

@[simp] theorem Known.log_plain (plain : x.get "configuration" = .undefined) : known.log config x = known := by
  simp [Known.log, isReconfiguration, plain]

namespace Configured
variable (fits : Configured config known log state)
include fits

/-- The core decides by the same quorums as the contract. -/
theorem quorums : known.lastSeen.quorums = ownQuorums config log := by
  unfold ownQuorums
  split
  · exact congrArg Voters.quorums (fits.lastSeen ‹_›)
  · exact fits.listed ‹_›

theorem version (enabled : AllowsReconfiguration config) : known.lastSeen.version = versionOf log :=
  congrArg Voters.version (fits.lastSeen enabled)

theorem committed_le (enabled : AllowsReconfiguration config) (sorted : Sorted log) :
    known.committed.version ≤ last log := by
  have ⟨A, _, part, same, _⟩ := fits.committed enabled
  exact same ▸ Zxid.le_trans (sorted.prefix part).version_le (sorted.last_le part)

/-- A server with an empty log knows only its zoo.cfg. -/
theorem empty (enabled : AllowsReconfiguration config) (empty : log = []) :
    known = ⟨⟨listedIn config, .zero⟩, listedIn config, .zero⟩ := by
  subst empty
  have ⟨A, _, part, same, _⟩ := fits.committed enabled
  obtain rfl := List.prefix_nil.1 part
  exact congr (congrArg Known.mk same) (fits.lastSeen enabled)

theorem append (x) : Configured config (known.log config x) (log ++ [x]) state := by
  refine ⟨fun off => by simpa [Known.log, off] using fits.listed off, fun enabled => ?_, fun enabled => ?_⟩
  · have := fits.lastSeen enabled
    grind [Known.log, Voters.after_concat]
  have ⟨A, delivered, part, same, rest⟩ := fits.committed enabled
  have grows := List.prefix_append log [x]
  by_cases changes : isReconfiguration x
  · rw [Known.log, if_pos ⟨enabled, changes⟩]
    exact ⟨log, delivered.trans part, grows, fits.lastSeen enabled, .inr ⟨x, List.prefix_rfl, rfl⟩⟩
  rw [Known.log, if_neg (changes ·.2)]
  obtain rfl | ⟨y, next, version⟩ := rest
  · exact ⟨_, delivered.trans grows, List.prefix_rfl, by rwa [Voters.after_concat, if_neg changes], .inl rfl⟩
  · exact ⟨A, delivered, part.trans grows, same, .inr ⟨y, next.trans grows, version⟩⟩

theorem appendAll (B : Log) : Configured config (B.foldl (Known.log config) known) (log ++ B) state := by
  induction B generalizing known log with
  | nil => simpa
  | cons x B ih => simpa using ih (fits.append x)

theorem deliver (sorted : Sorted log) (delivered : later <+: log) :
    Configured config (known.deliver (last later)) log later := by
  refine ⟨fits.listed, fits.lastSeen, fun enabled => ?_⟩
  simp only [Known.deliver]
  split
  · exact ⟨log, delivered, List.prefix_rfl, fits.lastSeen enabled, .inl rfl⟩
  rename_i pending
  have ⟨A, _, part, same, rest⟩ := fits.committed enabled
  refine ⟨A, ?_, part, same, rest⟩
  obtain rfl | ⟨x, next, version⟩ := rest
  · exact delivered
  have older : known.committed.version < zxidOf x :=
    same ▸ Std.lt_of_le_of_lt (sorted.prefix part).version_le ((sorted.prefix next).after (by simp))
  have early : last later < last (A ++ [x]) := by path [pending, older, version]
  exact (List.prefix_concat_iff.1 (sorted.prefix_of_le delivered next (Std.le_of_lt early))).resolve_left
    fun same => Std.lt_irrefl (same ▸ early)

end Configured
end Ensemble
