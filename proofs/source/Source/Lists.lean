import Source.Histories
import Source.Functions
/-! Proves `SequenceIsList`, and connects the statements about sequences and histories to their invariants. -/

namespace Source

theorem SequenceOf.holds {s list} (built : SequenceOf s list) : Holds s list := by
  induction built with
  | empty => exact holds_empty
  | append x _ holds => exact holds.append x
  | appendAll more _ holds => exact holds.appendAll more
  | drop count _ holds => exact holds.drop count
  | take count _ holds => exact holds.take count

theorem IsHistory.window {history entries} : IsHistory history entries → Window history entries
  | ⟨built, small, ascending, defined⟩ =>
    ⟨built.holds, ascending, small, fun mem => defined (List.mem_map.2 ⟨_, mem, rfl⟩)⟩

theorem sequenceIsList : SequenceIsList := by
  intro s list built
  have holds := built.holds
  refine ⟨holds.length, holds.toArray, holds.last, holds.at, holds.slice, ?_⟩
  rintro misses hits test rfl
  exact holds.lowerBound_append

end Source
