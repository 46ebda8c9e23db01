import Source.Values
/-!
# The chunked sequence of sequence.ts behaves like a list

`Holds s l` is the invariant of a sequence `s` with the elements `l`. Each operation has one lemma, such as
`Holds.append`. Other proofs use only these lemmas, and never look at chunks.
-/

namespace Source
open Core
variable {s x : V} {l chunks : List V}

/-- The elements of all chunks. -/
def flat (chunks : List V) := chunks.flatMap V.list

/-- Every chunk has 32 elements. -/
def Full (chunks : List V) := ∀ chunk ∈ chunks, chunk.list.length = 32

/-- The sequence `s` is well formed, and its elements are `l`. -/
def Holds (s : V) (l : List V) :=
  Full (s.get "chunks").list ∧
  ((s.get "head").list.length < 32 ∧ (s.get "tail").list.length < 32) ∧
  (s.get "length").int = l.length ∧
  l = (s.get "head").list ++ (flat (s.get "chunks").list ++ (s.get "tail").list)

attribute [local simp] Sequence.CHUNK Sequence.NONE Sequence.EMPTY

/-! ## JavaScript's array operations, for indexes that are not negative -/

theorem index_eq {i : Int} (_ : 0 ≤ i) : Js.index l i = l[i.toNat]?.getD .undefined := if_neg (by omega)

theorem index_mem (l : List V) (i) : Js.index l i = .undefined ∨ Js.index l i ∈ l := by grind [Js.index]

theorem slice_from {i : Int} (start : 0 ≤ i) : Js.slice l i .undefined = l.drop i.toNat := by
  simp [Js.slice, Js.position, Int.not_lt.2 start]

theorem slice_eq {i j : Int} (start : 0 ≤ i) (stop : 0 ≤ j) :
    Js.slice l i (.number j) = (l.take j.toNat).drop i.toNat := by
  simp [Js.slice, Js.position, Int.not_lt.2 start, Int.not_lt.2 stop]

@[simp] theorem fdiv_eq {i : Int} : i.fdiv 32 = i / 32 := Int.fdiv_eq_ediv_of_nonneg _ (by omega)

/-! ## Full chunks -/

@[simp] theorem flat_nil : flat [] = [] := rfl
@[simp] theorem flat_cons : flat (x :: chunks) = x.list ++ flat chunks := rfl
@[simp] theorem flat_append : flat (chunks ++ l) = flat chunks ++ flat l := by simp [flat]
@[simp] theorem full_nil : Full [] := by simp [Full]

theorem Full.length (full : Full chunks) : (flat chunks).length = 32 * chunks.length := by
  induction chunks <;> simp_all [Full]
  omega

theorem Full.take (full : Full chunks) (k) : Full (chunks.take k) := fun _ mem => full _ (List.mem_of_mem_take mem)
theorem Full.drop (full : Full chunks) (k) : Full (chunks.drop k) := fun _ mem => full _ (List.mem_of_mem_drop mem)

/-- A split after `k` chunks is a split after `32 * k` elements. -/
theorem Full.split (full : Full chunks) (k) :
    flat (chunks.take k) = (flat chunks).take (32 * k) ∧ flat (chunks.drop k) = (flat chunks).drop (32 * k) := by
  apply List.append_inj
  · simp [← flat_append]
  · simp only [(full.take k).length, List.length_take, full.length]
    omega

/-- `chunks[k]` is undefined only past the end. -/
theorem Full.missing (full : Full chunks) {k : Int} (start : 0 ≤ k) :
    Js.index chunks k = .undefined ↔ chunks.length ≤ k := by
  have defined : V.undefined ∉ chunks := by simpa using full .undefined
  rw [index_eq start]
  grind

/-- Chunk `k` has the 32 elements from index `32 * k`. -/
theorem Full.chunk (full : Full chunks) {k : Int} (start : 0 ≤ k) :
    (Js.index chunks k).list = ((flat chunks).drop (32 * k.toNat)).take 32 := by
  rw [← (full.split _).2, ← ((full.drop _).split 1).1, index_eq start, List.take_one, List.head?_drop]
  cases chunks[k.toNat]? <;> simp

/-! ## Ranges of a list. The range from `a` to `b` is `(l.take b).drop a`. -/

theorem range_congr {a b c d} (start : a = c) (stop : b = d) : (l.take b).drop a = (l.take d).drop c := by
  rw [start, stop]

theorem range_empty {a b} (_ : b ≤ a) : (l.take b).drop a = [] :=
  List.drop_eq_nil_of_le (by rw [List.length_take]; omega)

theorem range_append_drop {a b} (le : a ≤ b) : (l.take b).drop a ++ l.drop b = l.drop a := by
  have joined := (l.drop a).take_append_drop (b - a)
  rwa [List.drop_drop, List.take_drop, Nat.add_sub_cancel' le] at joined

theorem range_append {a b c d} (adjacent : c = max a b) (le : b ≤ d) :
    (l.take b).drop a ++ (l.take d).drop c = (l.take d).drop a := by
  by_cases ordered : a ≤ b
  · rw [← range_append_drop (l := l.take d) ordered, List.take_take, Nat.min_eq_left le, adjacent,
      Nat.max_eq_right ordered]
  · rw [range_empty (by omega), show c = a by omega, List.nil_append]

theorem chunk_suffix {i j r rest} (next : j = i + 32 ∧ r ≤ 32) :
    ((l.drop i).take 32).drop r ++ (l.drop j ++ rest) = l.drop (i + r) ++ rest := by
  rw [← List.append_assoc, next.1, ← List.drop_drop, range_append_drop next.2, List.drop_drop]

theorem chunk_prefix {i r} (le : r ≤ 32) : l.take i ++ ((l.drop i).take 32).take r = l.take (i + r) := by
  rw [List.take_take, Nat.min_eq_left le, List.take_add]

theorem split_at_zero {n} (zero : n = 0) : l.drop n = l ∧ l.take n = [] := by simp [zero]

/-- Proves an equation between concatenations of ranges. -/
local macro "same_ranges" : tactic => `(tactic| (
  show @Eq (List V) _ _
  try simp (disch := omega) only [List.drop_append, List.take_append, chunk_suffix, chunk_prefix]
  try simp (disch := omega) only [List.drop_eq_nil_of_le, List.take_of_length_le, split_at_zero, List.nil_append,
    List.append_nil]
  iterate 4 all_goals first | omega | with_reducible congr 1 | skip))

/-- Proves `Holds` for one branch of `drop` or `take`: translates arrays to lists, then checks each conjunct. -/
local macro "check_invariant" full:ident : tactic => `(tactic| (
  simp [Holds, $full:ident, -List.drop_eq_nil_iff, -List.take_eq_nil_iff]
  try simp (disch := omega) only [slice_from, slice_eq, Int.toNat_zero, List.drop_zero, Int.tmod_eq_emod_of_nonneg,
    Full.missing $full, Full.chunk $full, Full.split $full, Full.take $full, Full.drop $full] at *
  all_goals and_intros
  all_goals first | exact True.intro | same_ranges | omega | (simp; omega)))

/-! ## Building a sequence -/

theorem holds_empty : Holds Sequence.empty [] := by simp [Holds, Sequence.empty]

theorem Holds.length (holds : Holds s l) : (s.get "length").int = l.length := holds.2.2.1

theorem Holds.append (holds : Holds s l) (x) : Holds (Sequence.append x s) (l ++ [x]) := by
  obtain ⟨full, short, length, rfl⟩ := holds
  have push (tail : List V) : Js.toSpliced tail tail.length 0 x = tail ++ [x] := by
    simp [Js.toSpliced, Js.position, show ¬(tail.length : Int) < 0 by omega]
  simp only [Sequence.append, push]
  split <;> simp_all [Holds, Full, or_imp] <;> omega

/-- The first `n` chunks that `fromArray` makes hold the first `32 * n` elements. -/
theorem first_chunks (n : Nat) (within : 32 * n ≤ l.length) :
    let chunks := (List.range n).map fun (i : Nat) => V.array (Js.slice l (i * 32) (.number ((i + 1) * 32)))
    Full chunks ∧ flat chunks = l.take (32 * n) := by
  induction n with
  | zero => simp
  | succ n ih =>
    obtain ⟨full, elements⟩ := ih (by omega)
    dsimp only
    rw [List.range_succ, List.map_append, flat_append, elements, List.map_singleton, slice_eq (by omega) (by omega)]
    refine ⟨List.forall_mem_append.2 ⟨full, by simp; omega⟩, ?_⟩
    rw [flat_cons, flat_nil, List.append_nil]
    exact (range_append (a := 0) (by omega) (by omega)).trans (range_congr (c := 0) rfl (by omega))

theorem holds_fromArray (l) : Holds (Sequence.fromArray l) l := by
  have chunks := first_chunks (l := l) ((l.length : Int) / 32).toNat (by omega)
  have whole : ((l.length : Int) / 32 * 32).toNat = 32 * ((l.length : Int) / 32).toNat := by omega
  simp [Holds, Sequence.fromArray, Js.tabulate, chunks.1, chunks.2]
  rw [slice_from (by omega), whole]
  simp
  omega

theorem Holds.appendAll (holds : Holds s l) (more) : Holds (Sequence.appendAll more s) (l ++ more) := by
  simp [Sequence.appendAll, holds.length]
  split <;> rename_i empty
  · simpa [empty] using holds_fromArray more
  · clear empty
    induction more generalizing s l with
    | nil => simpa
    | cons x more ih => simpa using ih (holds.append x)

theorem Holds.drop (holds : Holds s l) (n : Int) : Holds (Sequence.drop n s) (l.drop n.toNat) := by
  obtain ⟨full, short, length, rfl⟩ := holds
  have size := full.length
  simp [Sequence.drop] at length ⊢
  repeat' split
  all_goals check_invariant full

theorem Holds.take (holds : Holds s l) (n : Int) : Holds (Sequence.take n s) (l.take n.toNat) := by
  obtain ⟨full, short, length, rfl⟩ := holds
  have size := full.length
  simp [Sequence.take] at length ⊢
  repeat' split
  all_goals check_invariant full

/-! ## Reading a sequence -/

theorem Holds.at (holds : Holds s l) (i) : Sequence.at' s i = Js.index l i := by
  obtain ⟨full, short, length, rfl⟩ := holds
  have size := full.length
  simp [Sequence.at'] at length ⊢
  split
  · grind [Js.index]
  split
  · grind [Js.index]
  rw [Int.tmod_eq_emod_of_nonneg (by omega), full.chunk (by omega), index_eq (by omega), index_eq (by omega)]
  congr 1
  split <;> simp only [List.getElem?_take, List.getElem?_drop, List.getElem?_append] <;> grind only

theorem Holds.last (holds : Holds s l) : Sequence.last s = l.getLast?.getD .undefined := by
  simp only [Sequence.last, holds.at, holds.length, List.getLast?_eq_getElem?]
  cases l <;> simp [index_eq, show Js.index [] (-1) = .undefined from rfl]

/-- `slice` treats the tail as the chunk after the last full one. -/
theorem Full.chunk_or_tail (full : Full chunks) {tail : V} (short : tail.list.length < 32) {k : Int} (start : 0 ≤ k)
    (_ : k ≤ chunks.length) :
    (Js.orElse (Js.index chunks k) tail).list = ((flat chunks ++ tail.list).drop (32 * k.toNat)).take 32 := by
  have size := full.length
  simp only [Js.orElse, isUndefined_iff, list_ite, full.missing start, full.chunk start]
  split
  · rw [List.drop_left' (by omega), List.take_of_length_le (by omega)]
  · rw [List.drop_append_of_le_length (by omega), List.take_append_of_le_length (by simp; omega)]

/-- If `part k` is the share of chunk `k` in a range, then `n` consecutive parts form a prefix of that range. -/
theorem flat_parts {part : Int → List V} {first last : Int} (_ : 0 ≤ first) (n : Nat)
    (_ : first / 32 + n ≤ (last - 1) / 32 + 1)
    (share : ∀ k, 0 ≤ k → k ≤ (last - 1) / 32 →
      part k = (l.take (min last (32 * k + 32)).toNat).drop (max first (32 * k)).toNat) :
    flat ((List.range n).map fun (i : Nat) => V.array (part (first / 32 + i))) =
      (l.take (min last (32 * (first / 32 + n))).toNat).drop first.toNat := by
  induction n with
  | zero => exact (range_empty (by omega)).symm
  | succ n ih =>
    rw [List.range_succ, List.map_append, flat_append, ih (by omega), List.map_singleton, share _ (by omega) (by omega),
      flat_cons, flat_nil, List.append_nil, list_array, range_append (by omega) (by omega)]
    exact range_congr rfl (by omega)

theorem Holds.slice (holds : Holds s l) (a b : Int) :
    Sequence.slice s (.number a) (.number b) = (l.take b.toNat).drop a.toNat := by
  obtain ⟨full, ⟨-, short⟩, length, elements⟩ := holds
  unfold Sequence.slice
  extract_lets start stop head chunks tail low high first last firstChunk lastChunk part parts
  -- Record what the local constants mean, and then forget their definitions.
  have bounds : low = max 0 a ∧ high = min b l.length := ⟨rfl, length ▸ rfl⟩
  have clamp : (l.take b.toNat).drop a.toNat = (l.take high.toNat).drop low.toNat := by
    rw [show a.toNat = low.toNat by omega, List.take_eq_take_iff.2 (show min b.toNat _ = min high.toNat _ by omega)]
  replace bounds : 0 ≤ low ∧ high ≤ l.length := by omega
  have ends : first = max 0 (low - head.list.length) ∧ last = high - head.list.length := ⟨rfl, rfl⟩
  have range : firstChunk = first / 32 ∧ lastChunk = (last - 1) / 32 := ⟨fdiv_eq, fdiv_eq⟩
  have total : l.length < head.list.length + 32 * chunks.list.length + 32 := by
    simp +zetaDelta only [elements, List.length_append, full.length]
    omega
  have share (k : Int) (start : 0 ≤ k) (_ : k ≤ (last - 1) / 32) : part k =
      ((flat chunks.list ++ tail.list).take (min last (32 * k + 32)).toNat).drop (max first (32 * k)).toNat := by
    simp only [part, Sequence.CHUNK]
    rw [Full.chunk_or_tail (chunks := chunks.list) (tail := tail) full short start (by omega),
      slice_eq (by omega) (by omega), List.take_take, List.take_drop, List.drop_drop]
    exact range_congr (by omega) (by omega)
  have listed : parts = (List.range (lastChunk - firstChunk + 1).toNat).map fun (i : Nat) =>
      V.array (part (firstChunk + i)) := by simp [parts, Js.tabulate]
  rw [clamp, show l = head.list ++ (flat chunks.list ++ tail.list) from elements]
  clear clamp length elements full short total
  clear_value parts part firstChunk lastChunk first last low high head
  simp only [decide_eq_true_eq, Bool.and_eq_true, beq_iff_eq]
  -- The range is empty, lies in the head, lies in one chunk, or spans several parts.
  split
  · exact (range_empty (by omega)).symm
  split
  · rw [slice_eq (by omega) (by omega), List.take_append_of_le_length (by omega)]
  rw [List.take_append, List.take_of_length_le (l := head.list) (by omega), List.drop_append]
  split
  · rw [share _ (by omega) (by omega), List.drop_eq_nil_of_le (as := head.list) (by omega)]
    exact range_congr (by omega) (by omega)
  · show Js.slice _ _ _ ++ flat parts = _
    rw [listed, range.1, flat_parts (by omega) _ (by omega) share, slice_from (by omega)]
    exact congrArg _ (range_congr (by omega) (by omega))

theorem Holds.toArray (holds : Holds s l) : Sequence.toArray s = l := by
  rw [show Sequence.toArray s = Sequence.slice s (.number 0) (.number (s.get "length").int) from rfl]
  simp [holds.slice, holds.length]

/-- The binary search finds the index `k` from which the predicate holds. -/
theorem Holds.lowerBound (holds : Holds s l) (small : l.length < 2 ^ 53) {p : V → Bool} {k : Nat}
    (within : k ≤ l.length) (split : ∀ i (_ : i < l.length), l[i] ≠ .undefined ∧ (p l[i] ↔ k ≤ i)) :
    Sequence.lowerBound s p = k := by
  have deep : l.length < Js.depth := by
    unfold Js.depth
    omega
  have length := holds.length
  suffices search : ∀ (n : Nat) (low high : Int), 0 ≤ low ∧ low ≤ k ∧ k ≤ high ∧ high ≤ l.length ∧ high - low < n →
      @Js.fix Int (Int → Int) _ _ n low high = (k : Int) from search Js.depth 0 (s.get "length").int (by omega)
  intro n
  induction n with
  | zero => omega
  | succ n ih =>
    intro low high bounds
    have halved : (high - low).fdiv 2 = (high - low) / 2 := Int.fdiv_eq_ediv_of_nonneg _ (by omega)
    rw [Js.fix]
    by_cases done : low ≥ high
    · rw [if_pos (by simpa)]
      omega
    rw [if_neg (by simpa using done), halved]
    extract_lets middle element
    have test : (!element.isUndefined && p element) = true ↔ k ≤ middle.toNat := by
      simp only [element, middle, holds.at]
      rw [index_eq (by omega), List.getElem?_eq_getElem (by omega)]
      simp [split (low + (high - low) / 2).toNat (by omega)]
    simp only [test]
    split <;> exact ih _ _ (by omega)

/-- The binary search counts the elements before the first match. -/
theorem Holds.lowerBound_append {misses hits : List V} {p : V → Bool} (holds : Holds s (misses ++ hits))
    (small : (misses ++ hits).length < 2 ^ 53) (defined : V.undefined ∉ misses ++ hits)
    (miss : ∀ x ∈ misses, ¬p x) (hit : ∀ x ∈ hits, p x) : Sequence.lowerBound s p = misses.length := by
  refine holds.lowerBound small (by simp) fun i _ => ⟨fun missing => defined (missing ▸ List.getElem_mem _), ?_⟩
  rw [List.getElem_append]
  split
  · exact iff_of_false (miss _ (List.getElem_mem _)) (by omega)
  · exact iff_of_true (hit _ (List.getElem_mem _)) (by omega)

end Source
