// What a broker may do about its registration and a controller's requests, and what a controller may conclude from a
// registration. This file is compiled, and judges the real Registrar, ControllerFence and Controller.
//
// Partition.System.dfy assumes that a broker that has lost records gets no role until it is readmitted, and obeys
// nothing that is forged. Admission.Theorems.dfy shows that these guards bring that about.
module Admission {
  datatype Guard =
    | Allowed
    | ReportsItsLosses | RegistrationIsOwn | RegistrationIsIntact | ForgetsOnlyCleared | RemembersItself
    | ControllerWasElected | IsForThisLife | IsNotOvertaken | RemembersRequests
    | NoticesNewLife | HeedsReports | NamesWhatItClears | AssignsOnlyCleared

  // Each thing that a broker can lose, such as a log or its unflushed tails, has a number.
  type Losses = set<int>

  // `epoch` is the broker epoch. A controller that clears the report of `losses` notes the epoch that it means.
  datatype Registration = Registration(epoch: int, session: int, losses: Losses, clearedFor: int)

  const None := -1

  // A controller's epoch, and the number that it has given to a request.
  datatype Serial = Serial(controller: int, correlation: int)

  datatype Request = Request(serial: Serial, epoch: int, givesRole: bool)

  datatype Broker = Broker(session: int, epoch: int, losses: Losses, obeyed: Serial)

  datatype Action =
    | Connect(session: int)
    | Register(losses: Losses)
    | Registered(epoch: int)                    // the ensemble confirms that
    | Adopt(found: Registration)
    | Forget(loss: int)                         // on its disk, so that its next life doesn't report it
    | Obey(request: Request, elected: int)      // `elected` is a controller epoch that it has read in the ensemble
    | Become(next: Broker)

  function Judge(b: Broker, a: Action): Guard {
    match a
    case Connect(_) | Registered(_) => Allowed
    case Register(losses) =>
      // CTRL-REG-5: a registration reports all that the broker may have lost (CTRL-DISK-1).
      if !(b.losses <= losses) then ReportsItsLosses else
      Allowed
    case Adopt(found) =>
      // CTRL-REG-2: a broker relies only on a registration of its present session.
      if !(found.session == b.session) then RegistrationIsOwn else
      // CTRL-REBOOT-4: a broker doesn't rely on a registration that was cleared for another broker epoch.
      if !(IsIntact(found)) then RegistrationIsIntact else
      Allowed
    case Forget(loss) =>
      // CTRL-REBOOT-2: a broker's disk remembers a loss until a controller has cleared its report.
      if !(loss !in b.losses) then ForgetsOnlyCleared else
      Allowed
    case Obey(request, elected) =>
      // CTRL-FENCE-6: a broker obeys only a controller epoch that the ensemble has granted.
      if !(request.serial.controller <= elected) then ControllerWasElected else
      // CTRL-FENCE-5: a broker obeys only a request that names its present registration.
      if !(request.epoch == b.epoch != None) then IsForThisLife else
      // CTRL-FENCE-2: a broker obeys no request twice, nor after a later one or a later controller (CTRL-FENCE-4).
      if !(Precedes(b.obeyed, request.serial)) then IsNotOvertaken else
      Allowed
    case Become(next) =>
      // CTRL-REG-2: a broker makes up no session and no broker epoch, and forgets no loss by itself.
      if !(&& (next.session == b.session || next.session == None) && (next.epoch == b.epoch || next.epoch == None)
           && b.losses <= next.losses)
      then RemembersItself else
      // CTRL-FENCE-2: a broker remembers the last request that it has obeyed.
      if !(next.obeyed == b.obeyed || Precedes(b.obeyed, next.obeyed)) then RemembersRequests else
      Allowed
  }

  function After(b: Broker, a: Action): Broker {
    match a
    case Connect(session) => b.(session := session)
    case Registered(epoch) => b.(epoch := epoch)
    case Adopt(found) => b.(epoch := found.epoch, losses := found.losses)
    case Obey(request, _) => b.(obeyed := request.serial)
    case Become(next) => next
    case _ => b
  }

  datatype Decision = Believe(epoch: int, losses: Losses) | Clear(clearedFor: int) | Send(request: Request)

  // `known` is a registration that the controller has read, has cleared or believes. It may be long out of date.
  function JudgeController(known: Registration, d: Decision): Guard {
    match d
    case Believe(epoch, losses) =>
      // CTRL-BROKER-1: the controller takes a registration with another broker epoch for a new one.
      if !(epoch == known.epoch) then NoticesNewLife else
      // CTRL-REBOOT-1: the controller overlooks no reported loss, nor that a report was overwritten (CTRL-REBOOT-4).
      if !(known.losses <= losses && IsIntact(known)) then HeedsReports else
      Allowed
    case Clear(clearedFor) =>
      // CTRL-REBOOT-4: the write that clears a report names its broker epoch, because it may land on a later one.
      if !(clearedFor == known.epoch) then NamesWhatItClears else
      Allowed
    case Send(request) =>
      // CTRL-REBOOT-2: the controller gives roles only to a registration that reports no loss.
      if !(request.givesRole ==> request.epoch == known.epoch && known.losses == {} && IsIntact(known))
      then AssignsOnlyCleared else
      Allowed
  }

  predicate IsIntact(r: Registration) { r.clearedFor == None || r.clearedFor == r.epoch }

  predicate Precedes(a: Serial, b: Serial) {
    a.controller < b.controller || (a.controller == b.controller && a.correlation < b.correlation)
  }
}
