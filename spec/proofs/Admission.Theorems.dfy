// What holds whenever a broker of Admission.System.dfy obeys a request, and then the invariant from which it follows.
include "Admission.System.dfy"

module AdmissionTheorems {
  import opened Admission
  import opened AdmissionSystem

  // Needs ControllerWasElected, IsForThisLife, IsNotOvertaken.
  lemma ObeysOnlyGenuineRequestsInOrder(w: World, steps: nat, q: Request, elected: int)
    requires IsReachedIn(w, steps) && CanHappen(w, Acts(Obey(q, elected)))
    ensures q in w.sent && SessionOf(w.owners, q.epoch) >= w.born
    ensures forall earlier | earlier in w.obeyed :: Precedes(earlier.serial, q.serial)
  {
    hide IsReachedIn;
    InvariantHolds(w, steps);
  }

  lemma GetsRolesOnlyWhenReadmitted(w: World, steps: nat, q: Request, elected: int)
    requires IsReachedIn(w, steps) && CanHappen(w, Acts(Obey(q, elected))) && q.givesRole
    ensures w.readmitted >= w.lostAt
  {
    hide IsReachedIn;
    InvariantHolds(w, steps);
  }

  // Whatever says that a session has lost nothing is older than the loss, or else the broker was readmitted.
  ghost predicate Inv(w: World) {
    && None <= w.lostAt <= w.born <= w.sessions && None <= w.readmitted < w.sessions
    && (w.broker.session == None || w.born <= w.broker.session < w.sessions)
    && (w.broker.epoch == None || w.born <= SessionOf(w.owners, w.broker.epoch))
    && (w.readmitted >= w.lostAt || (w.loss in w.broker.losses && w.loss in w.onDisk))
    && (forall epoch | epoch in w.owners :: epoch >= 0 && 0 <= w.owners[epoch] < w.sessions)
    && (forall c | c in w.creates :: 0 <= c.0 < w.sessions && (w.loss !in c.1 ==> IsExcused(w, c.0)))
    && (forall epoch | epoch in w.clears :: IsClean(w, epoch))
    && (forall r | r in w.stored :: IsTrue(w, r) && w.owners[r.epoch] == r.session)
    && (forall r | r in w.believed :: IsTrue(w, r))
    && (forall q | q in w.sent && q.givesRole :: IsClean(w, q.epoch))
    && forall q | q in w.obeyed :: !Precedes(w.broker.obeyed, q.serial)
  }

  predicate IsExcused(w: World, session: int) { session < w.lostAt || w.readmitted >= w.lostAt }

  predicate IsClean(w: World, epoch: int) { epoch in w.owners && IsExcused(w, w.owners[epoch]) }

  predicate IsTrue(w: World, r: Registration) {
    r.epoch in w.owners && (w.loss !in r.losses && IsIntact(r) ==> IsClean(w, r.epoch))
  }

  lemma {:induction false} InvariantHolds(w: World, steps: nat)
    requires IsReachedIn(w, steps)
    ensures Inv(w)
    decreases steps
  {
    if steps > 0 {
      hide Inv, CanHappen, Then;
      var before, e :| IsReachedIn(before, steps - 1) && CanHappen(before, e) && w == Then(before, e);
      InvariantHolds(before, steps - 1);
      if e.Acts? { BrokerKeepsInv(before, e); }
      else if e.Decides? { ControllerKeepsInv(before, e); }
      else { OthersKeepInv(before, e); }
    }
  }

  // Needs ReportsItsLosses, RegistrationIsOwn, RegistrationIsIntact, ForgetsOnlyCleared, RemembersItself.
  // Needs RemembersRequests.
  lemma BrokerKeepsInv(w: World, e: Event)
    requires Inv(w) && CanHappen(w, e) && e.Acts?
    ensures Inv(Then(w, e))
  {}

  // Needs NoticesNewLife, HeedsReports, NamesWhatItClears, AssignsOnlyCleared.
  lemma ControllerKeepsInv(w: World, e: Event)
    requires Inv(w) && CanHappen(w, e) && e.Decides?
    ensures Inv(Then(w, e))
  {}

  lemma OthersKeepInv(w: World, e: Event)
    requires Inv(w) && CanHappen(w, e) && !e.Acts? && !e.Decides?
    ensures Inv(Then(w, e))
  {}
}
