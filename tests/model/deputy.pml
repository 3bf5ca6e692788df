/* A deputy, and its proposals on their way into the log: src/auth/alone. */

/* As much of an earlier state as the deputy looks at. */
typedef Replica {
  Lease lease;
  bool covers_person;
  bool has_token;
  byte last_step;
  byte spent;
  byte closed
}

typedef Proposal {
  mtype kind;       /* 0: none */
  byte revision;
  byte holder
}

typedef Deputy {
  Replica replica;
  byte process;
  bool is_off;
  bool is_clock_ahead;
  bool can_survive; /* its replica is no newer than the saved state */

  /* In memory */
  byte noted;       /* a set of steps */
  byte used;        /* the highest step that it has accepted alone */
  bool is_alone;
  byte fork_step;   /* the fork is the replica, with this last step */
  byte journal[LAST + 1]; /* the place of each step's entry, or 0 */

  /* In its lease file */
  byte own_note;    /* the highest step for which this process has given a note */
  byte earlier_note;
  byte closed;      /* it resumes only with the steps from this one on */
  bool has_released;
  bool has_returned;
  byte entries;

  byte disk[LAST + 1];
  byte owed;        /* steps whose logins must reach the record */

  /* On their way. Only one proposal for each revision can count, so two of them are enough. */
  Proposal proposal[2];
  byte batch[LAST + 1]
}

/* A copy of A's disk */
typedef Copy {
  bool exists;
  bool is_in_use;
  Replica replica;
  byte note
}

Deputy deputy[DEPUTIES];
Copy copy;
byte note[LAST + 1]; /* the note in a login that is on its way into the log */

#define me deputy[d]
#define name ('A' + d)
#define my_clock (me.is_clock_ahead -> AHEAD : now)
#define is_empty(places) (places[1] + places[2] + places[3] == 0)
#define is_idle (!me.is_off && !me.is_alone)
/* A node with an old disk stops when it meets the others. */
#define is_member (is_idle && !copy.is_in_use)
#define is_mine (me.replica.lease.holder == me.process)
/* The search begins at revision 2. */
#define may_propose \
  (is_member && me.replica.lease.exists && me.replica.lease.revision < 2 + (d == 0 -> COMMANDS : 1))
#define may_give_back (may_propose && (is_empty(me.journal) || broken(GiveBackEarly)))
#define is_current(its_revision) \
  (state.lease[d].exists && !state.is_removed[d] \
   && (its_revision == state.lease[d].revision || broken(TrustOldRenewal)))

/* State::turn, on a fork */
#define is_my_turn(step) \
  ((!is_odd(step) || step >= max(me.replica.closed, me.replica.lease.doubt_until)) \
   && (broken(TakeAnyStep) \
       || is_odd(step) && (!me.has_released || broken(ForgetRelease)) \
          && (step < me.replica.lease.until || broken(OutliveLease) \
              || !is_mine && broken(ExtendOnResume)) \
          && (is_mine || step >= me.closed) \
          && (step < my_clock + LEAD || broken(LeadFreely))))

inline propose(slot, what) {
  when(is_current(me.replica.lease.revision),
    me.proposal[slot].kind = what;
    me.proposal[slot].revision = me.replica.lease.revision;
    me.proposal[slot].holder = me.process)
}

/* Proposals that `apply` would refuse for ever only make more states. */
inline drop_refused() {
  for (i : 0 .. 1) {
    when(!is_current(me.proposal[i].revision),
      me.proposal[i].kind = 0; me.proposal[i].revision = 0; me.proposal[i].holder = 0)
  }
  i = 0
}

#define it me.proposal[slot]

inline commit(slot) {
  d_step {
    it.kind && is_current(it.revision) ->
    if
    :: it.kind == give_back -> printf("The log takes %c's lease back.\n", name); return_lease(d)
    :: else ->
      renew_lease(d, it.holder, it.kind);
      printf("The log applies %c's %e: ", name, it.kind);
      if
      :: state.deputy == d ->
        printf("%c holds the token for the steps before %d.\n", name, held.until)
      :: else -> printf("%c does not hold the token.\n", name)
      fi
    fi;
    drop_refused()
  }
}

inline check_record() {
  check(!is_empty(me.journal) || (me.owed & ~state.recorded) == 0,
    "The journal is empty, but a login is not in the record.\n")
}

inline catch_up() {
  when(me.replica.lease.revision != state.lease[d].revision,
    me.has_released = false; me.has_returned = false);
  copy_lease(me.replica.lease, state.lease[d]);
  me.replica.covers_person = state.site == d;
  me.replica.has_token = state.deputy == d;
  me.replica.last_step = state.last_step;
  me.replica.spent = state.spent;
  me.replica.closed = closed_until;
  me.can_survive = false;
  /* It forgets all that it may, as early as it may. */
  each_step(when(me.journal[i] <= me.replica.lease.handed_in, me.journal[i] = 0));
  each_step(
    when(is_empty(me.journal) && has(me.noted, i) && !is_unused(me.replica, i),
      me.noted = (broken(ForgetEarlierNotes) -> me.noted >> i << i : me.noted) & ~(1 << i)));
  when(is_empty(me.journal) && !is_unused(me.replica, me.used), me.used = 0);
  check_record()
}

inline open_notes() {
  me.is_alone = false;
  me.fork_step = 0;
  each_step(when(me.journal[i], raise(me.used, i)))
}

/* With a whole disk, it relies on no clock, and closes no further step. */
inline restart() {
  me.earlier_note = (is_mine -> me.own_note : max(me.earlier_note, me.own_note));
  me.closed = (is_mine -> 0 : me.closed);
  me.own_note = 0;
  me.process = me.process + DEPUTIES;
  me.noted = 0;
  me.used = 0;
  when(broken(ForgetGivingUp), me.has_released = false; me.has_returned = false);
  when(broken(RestartNumbering), me.entries = 0);
  each_step(me.journal[i] = me.disk[i]);
  open_notes();
  check_record()
}

#define close_the_past() when(!broken(TrustDisk), raise(me.closed, my_clock + LEAD))

inline copy_replica(to_replica, from_replica) {
  copy_lease(to_replica.lease, from_replica.lease);
  to_replica.covers_person = from_replica.covers_person;
  to_replica.has_token = from_replica.has_token;
  to_replica.last_step = from_replica.last_step;
  to_replica.spent = from_replica.spent;
  to_replica.closed = from_replica.closed
}

inline give_note(step) {
  d_step {
    state.deputy == d && !me.is_off && !copy.is_in_use && (!me.is_alone || broken(NoteWhileAlone)) &&
    (step > me.used || broken(NoteUsedStep)) &&
    shows(step, clock) && is_unused(state, step) ->
    printf("%c gives a note for step %d.\n", name, step);
    add(me.noted, step);
    when(CRASHES || RECOVERS, raise(me.own_note, step));
    note[step] = me.process
  }
}

inline accept_alone(step) {
  d_step {
    me.is_alone && shows(step, my_clock) &&
    step > me.fork_step && is_unused(me.replica, step) && is_my_turn(step) ->
    printf("%c accepts step %d alone.\n", name, step);
    accept(step);
    add(accepted_alone, step);
    me.fork_step = step;
    me.entries++;
    me.journal[step] = place(me.replica.lease.revision, me.entries);
    me.disk[step] = (broken(SkipJournal) -> 0 : me.journal[step]);
    when(!state.is_removed[d] && !copy.is_in_use, add(me.owed, step))
  }
}

proctype run_deputy(byte d) {
  do
  :: d_step { is_member && !state.is_removed[d] -> printf("%c catches up.\n", name); catch_up() }
  :: give_note(1)
  :: give_note(3)

  :: d_step { may_propose -> printf("%c proposes a renewal.\n", name); propose(0, renewal) }
  :: d_step {
    may_propose && is_mine && me.replica.covers_person && !me.replica.has_token ->
    printf("%c proposes a claim of the token.\n", name);
    propose(0, claim)
  }
  :: d_step {
    may_give_back && is_mine && !me.replica.covers_person && me.replica.has_token ->
    printf("%c proposes a release of the token.\n", name);
    me.has_released = true;
    propose(1, release)
  }
  /* At a planned stop, or because it is no deputy any more. */
  :: d_step {
    d == 0 && RETURNS && may_give_back && (is_mine || !me.replica.lease.holder) ->
    printf("%c proposes to give its lease back.\n", name);
    me.has_returned = true;
    propose(1, give_back)
  }
  :: commit(0)
  :: commit(1)

  /* A deputy may take itself for cut off at any time, and for as long as it likes. */
  :: d_step {
    is_idle && me.replica.lease.has_terms && me.replica.has_token &&
    me.replica.lease.holder && (!me.has_returned || broken(ForgetReturn)) ->
    if
    :: is_mine -> printf("%c goes alone.\n", name)
    :: else -> printf("%c resumes its lease.\n", name)
    fi;
    me.is_alone = true;
    each_step(when(has(me.noted, i) && !broken(ForgetNotes), me.fork_step = i));
    when(!is_mine && !broken(ForgetNotesOnResume), raise(me.fork_step, me.earlier_note));
    each_step(
      when(me.journal[i] > me.replica.lease.handed_in && !broken(ForkWithoutJournal),
        raise(me.fork_step, i)))
  }
  :: accept_alone(1)
  :: accept_alone(2)
  :: accept_alone(3)
  :: d_step { me.is_alone -> printf("%c is no longer alone.\n", name); open_notes() }

  :: d_step {
    is_member && !is_empty(me.journal) && !state.is_removed[d] ->
    printf("%c proposes a hand-in.\n", name);
    each_step(me.batch[i] = me.journal[i])
  }
  /* The batch stays on its way, so it can come again at any time. */
  :: d_step {
    !is_empty(me.batch) && state.lease[d].exists ->
    printf("The log applies %c's hand-in.\n", name);
    hand_in(d)
  }

  /* It never empties its disk, which is also what an old copy of the disk looks like. */
  :: d_step {
    d == 0 && crashes < CRASHES && !me.is_off ->
    printf("%c restarts.\n", name);
    crashes++;
    restart()
  }
  :: d_step {
    d == 0 && crashes < CRASHES && !me.is_off && LOSES_JOURNAL ->
    printf("%c restarts, and has lost its journal.\n", name);
    crashes++;
    me.owed = 0;
    each_step(me.disk[i] = 0);
    restart();
    close_the_past()
  }
  :: d_step {
    d == 0 && OLD_DISK && !copy.exists && !me.has_returned && is_empty(me.disk) ->
    printf("%c's disk is copied.\n", name);
    copy.exists = true;
    copy_replica(copy.replica, me.replica);
    copy.note = max(me.earlier_note, me.own_note)
  }
  :: d_step {
    d == 0 && copy.exists && !copy.is_in_use ->
    printf("%c restarts from the copy of its disk.\n", name);
    copy.is_in_use = true;
    me.owed = 0;
    each_step(me.disk[i] = 0);
    restart();
    copy_replica(me.replica, copy.replica);
    me.earlier_note = copy.note;
    me.has_returned = false;
    close_the_past()
  }
  :: d_step {
    CLOCKS == 2 && !me.is_off && !me.is_clock_ahead && now < LAST ->
    printf("%c's clock leaps to step %d.\n", name, AHEAD);
    me.is_clock_ahead = true
  }
  :: d_step {
    me.is_clock_ahead -> printf("%c's clock is put back.\n", name); me.is_clock_ahead = false
  }
  od
}
