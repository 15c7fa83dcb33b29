// One broker with any number of lives, sessions and registrations, among any number of controllers and forgers. The
// theorems follow one arbitrary thing that it can lose. All that they assume is in `CanHappen` and `IsDelivered`.
include "Admission.dfy"

module AdmissionSystem {
  import opened Admission

  // Sessions are numbered from 0, so a life is named by its first session. Nothing leaves a set, so each write and
  // request can arrive late, twice or never, and anybody can read a registration that is long gone.
  datatype World = World(
    loss: int,
    broker: Broker, onDisk: Losses,
    sessions: nat, born: nat,
    lostAt: int,                  // the life that began with the last such loss
    readmitted: int,              // the latest session whose report a controller has decided to clear
    creates: set<(int, Losses)>, clears: set<int>,
    owners: map<int, int>,        // the session of each broker epoch
    stored: set<Registration>, believed: set<Registration>,
    elected: int, sent: set<Request>,
    obeyed: set<Request>)         // in this life

  datatype Event =
    | Acts(a: Action)
    | Restarts(losses: Losses)
    | CreateLands(session: int, losses: Losses, epoch: nat)
    | ClearLands(clearedFor: int, on: Registration)
    | Elects
    | Decides(known: Registration, d: Decision)

  function Start(losses: Losses): Broker { Broker(None, None, losses, Serial(0, -1)) }

  function First(loss: int): World { World(loss, Start({}), {}, 0, 0, None, None, {}, {}, map[], {}, {}, 0, {}, {}) }

  predicate CanHappen(w: World, e: Event) {
    match e
    case Acts(a) => Judge(w.broker, a) == Allowed && IsDelivered(w, a)
    case CreateLands(session, losses, epoch) => (session, losses) in w.creates && epoch !in w.owners
    case ClearLands(clearedFor, on) => clearedFor in w.clears && on in w.stored
    case Decides(known, d) => (known in w.stored || known in w.believed) && JudgeController(known, d) == Allowed
    case _ => true
  }

  predicate IsDelivered(w: World, a: Action) {
    match a
    // No session outlasts a restart.
    case Connect(session) => w.born <= session <= w.sessions
    case Register(_) => w.broker.session != None
    case Registered(epoch) => epoch in w.owners && w.owners[epoch] == w.broker.session
    case Adopt(found) => found in w.stored
    // A forger may know a controller epoch or a broker epoch, but invents the other.
    case Obey(q, elected) =>
      elected <= w.elected && (q in w.sent || q.serial.controller > w.elected || q.epoch !in w.owners)
    case _ => true
  }

  function Then(w: World, e: Event): World {
    match e
    case Acts(a) => Acted(w.(broker := After(w.broker, a)), a)
    case Restarts(losses) =>
      w.(broker := Start(w.onDisk + losses), onDisk := w.onDisk + losses, born := w.sessions, obeyed := {},
         lostAt := if w.loss in losses then w.sessions else w.lostAt)
    case CreateLands(session, losses, epoch) =>
      w.(owners := w.owners[epoch := session], stored := w.stored + {Registration(epoch, session, losses, None)})
    // The controller then believes that it has hit the registration that it meant.
    case ClearLands(clearedFor, on) =>
      w.(stored := w.stored + {on.(losses := {}, clearedFor := clearedFor)},
         believed := w.believed + {Registration(clearedFor, None, {}, None)})
    case Elects => w.(elected := w.elected + 1)
    case Decides(known, d) =>
      match d
      case Believe(epoch, losses) => w.(believed := w.believed + {Registration(epoch, None, losses, None)})
      case Clear(clearedFor) =>
        w.(clears := w.clears + {clearedFor}, readmitted := Max(w.readmitted, SessionOf(w.owners, known.epoch)))
      case Send(request) => w.(sent := w.sent + {request})
  }

  function Acted(w: World, a: Action): World {
    match a
    case Connect(session) => w.(sessions := Max(w.sessions, session + 1))
    case Register(losses) => w.(creates := w.creates + {(w.broker.session, losses)})
    case Forget(loss) => w.(onDisk := w.onDisk - {loss})
    case Obey(request, _) => w.(obeyed := w.obeyed + {request})
    case _ => w
  }

  ghost predicate IsReachedIn(w: World, steps: nat)
    decreases steps
  {
    if steps == 0 then w == First(w.loss)
    else exists before, e {:trigger Then(before, e)} ::
      IsReachedIn(before, steps - 1) && CanHappen(before, e) && w == Then(before, e)
  }

  function SessionOf(owners: map<int, int>, epoch: int): int { if epoch in owners then owners[epoch] else None }

  function Max(a: int, b: int): int { if a < b then b else a }
}
