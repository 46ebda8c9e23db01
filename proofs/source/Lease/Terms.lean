import Lease.Statement
import Lease.Maps
/-! # The terms that descend from an epoch cover its leases, until their last response has arrived (SESS-7.10) -/

namespace Lease
open Source Server.SessionsLease Server.SessionsTerms
variable {old : Setting} {view lease terms : V} {isLater : Bool} {now : Int}

attribute [local simp] Server.Part.outcome

/-! ## Most calls keep the terms -/

@[local simp] theorem terms_renew : (renewByQuorum view lease)["terms"] = lease["terms"] := by simp [renewByQuorum]

@[local simp] theorem terms_renewIfOld : (renewIfOld view lease)["terms"] = lease["terms"] := by
  unfold renewIfOld; split <;> simp

@[local simp] theorem terms_update {id f} : (updateContact lease id f)["terms"] = lease["terms"] := by
  simp only [updateContact]; split <;> simp

@[local simp] theorem terms_grant {id} : (recordGrant view lease id)["terms"] = lease["terms"] := by
  simp only [recordGrant]; split <;> simp

@[local simp] theorem terms_pings {ids} : (sendPings view lease ids)["state"]["terms"] = lease["terms"] := by
  simp [sendPings]
  exact foldl_keeps (P := fun next : V => next["terms"] = lease["terms"]) rfl (by simp)

theorem terms_check : (check view lease)["terms"] = lease["terms"] := by
  simp only [check, checkLease]
  repeat' split
  all_goals simp [resume, end']

theorem terms_send {id packet} : (beforeSending view lease id packet)["state"]["terms"] = lease["terms"] := by
  simp only [beforeSending, recordReport]
  repeat' split
  all_goals simp [addContact]

theorem terms_receive {id side} {packet : V} (other : packet["type"].str ≠ "NEWLEADER") :
    (onReceived view lease id side packet)["state"]["terms"] = lease["terms"] := by
  simp only [onReceived, onLearnerPacket, onLeaderPacket]
  repeat' split
  all_goals simp_all [acceptGrant]

theorem Call.keeps {next} (h : Call view lease next) : next["terms"] = lease["terms"] := by
  cases h with
  | start => simp only [Server.SessionsLease.start]; split <;> simp
  | check => exact terms_check
  | send => exact terms_send
  | receive _ _ _ other => exact terms_receive other
  | announce => exact foldl_keeps (P := fun next : V => next["terms"] = lease["terms"]) rfl (by simp)
  | follow learns => simp only [peerOf] at learns; simp [beforeAdoptingEpoch, learns]

/-! ## The other calls -/

def Covers (old : Setting) (terms : V) : Prop := old.lease ≤ terms["leaseMs"].int ∧ old.tick ≤ terms["tickMs"].int

/-- The terms cover `old`, unless its last response has arrived. -/
def Knows (old : Setting) (isLater : Bool) (now : Int) (terms : V) : Prop :=
  if isLater then Covers old terms["running"] ∨ old.succeededAt + old.lease + old.tick ≤ now
  else Covers old terms["current"] ∧ Covers old terms["running"]

theorem Knows.later (h : Knows old isLater now terms) : Knows old true now terms := by
  cases isLater <;> simp_all [Knows]

theorem Knows.set (timeouts : HasTimeouts old view) :
    Knows old false now (nextTerms view["config"]["core"]["timing"] terms) := by
  obtain ⟨-, tick, limit⟩ := timeouts
  simp [Knows, Covers, nextTerms, cover, termsFor, learnerLeaseMs, Setting.lease, tick, limit]
  omega

theorem Knows.next {timing} (h : Knows old isLater now terms) : Knows old true now (nextTerms timing terms) := by
  have := h.later
  simp [Knows, Covers, nextTerms, cover, termsFor, learnerLeaseMs] at this ⊢
  omega

theorem Knows.after {servedMs} (h : Knows old isLater now terms)
    (serves : isLater → servedMs = 0 ∨ old.succeededAt ≤ now - servedMs) (valid : old.IsValid) :
    Knows old isLater now (termsAfter terms servedMs) := by
  have : 0 < old.tick ∧ 0 < old.lease := ⟨valid.1, Int.mul_pos (by have := valid.2.1; omega) valid.1⟩
  cases isLater <;> simp [termsAfter, spanMs, Knows, Covers] at h serves ⊢ <;> grind

theorem Knows.lapse (valid : old.IsValid) (h : Knows old isLater now lease["terms"])
    (serves : isLater → ServesLater old now view lease) : Knows old isLater now (termsOf view lease) := by
  refine h.after (fun later => ?_) valid
  have := serves later
  simp only [ServesLater, serviceOf, clockOf] at this
  grind

theorem Knows.defined (valid : old.IsValid) (h : Knows old isLater now terms) (other) :
    Knows old isLater now (Js.orElse terms other) := by
  by_cases none : terms = .undefined
  · have : ¬Covers old .undefined := fun ⟨_, tick⟩ => by simp [V.int] at tick; have := valid.1; omega
    cases isLater <;> simp_all [Knows]
  · simpa [none] using h

theorem terms_recover {stored} : (recover stored)["terms"] = Js.orElse stored UNKNOWN_TERMS := by
  simp [recover, -Js.orElse]

theorem terms_lead (leads : Core.LeaderLearners.isLeading (peerOf view)) :
    (beforeAdoptingEpoch view lease)["state"]["terms"] = nextTerms view["config"]["core"]["timing"] lease["terms"] := by
  simp only [peerOf] at leads
  simp [beforeAdoptingEpoch, leads]

theorem Passed.knows (valid : old.IsValid) (h : Passed old isLater now terms) : Knows old isLater now terms := by
  induction h with
  | set now view lease leads timeouts => exact terms_lead leads ▸ .set timeouts
  | wait time _ later ih => grind [Knows]
  | call _ call ih => exact call.keeps ▸ ih
  | send view lease _ serves ih => exact ih.lapse valid serves
  | receive view lease id _ ih => simpa [onReceived, onLeaderPacket, packet, -Js.orElse] using ih.defined valid _
  | receiveNone view lease id _ ih => simpa [onReceived, onLeaderPacket, packet] using ih.next
  | stop view lease _ serves ih => simpa [stop'] using ih.lapse valid serves
  | store view lease effect _ mem ih => simp [beforeAdoptingEpoch] at mem ih; simpa [mem] using ih
  | storeLapse view lease effect _ serves mem ih =>
    simp [recordLapse, Server.Part.NONE] at mem
    simpa [mem] using ih.lapse valid serves
  | restart _ ih => exact terms_recover ▸ ih.defined valid _
  | lead view lease _ leads ih => exact terms_lead leads ▸ ih.next
  | leadAlike now view lease leads timeouts => exact terms_lead leads ▸ (Knows.set timeouts).later

end Lease
