/* The state, and what `apply` does with it: core/src/alone and core/src/command/alone. */

typedef Lease {
  bool exists;
  bool has_terms;
  byte revision;
  byte holder;      /* 0: none */
  byte until;
  byte doubt_until;
  byte handed_in
}

typedef Replicated {
  Lease lease[DEPUTIES];
  bool is_removed[DEPUTIES];
  byte site;        /* the deputy whose terms cover the person */
  byte deputy;      /* the one that holds the token, or NOBODY */
  byte last_step;
  byte spent;       /* steps that were accepted before the time was put back */
  byte recorded;    /* steps whose logins are in the record */
  byte misdated;    /* those of them that DateByHandIn takes for logins of the time ahead */
  byte lapsed_until;
  byte lost_until
}

Replicated state;
bool is_ahead;

#define clock (is_ahead -> AHEAD : now)
#define end_of(lease) max(lease.until, lease.doubt_until)
/* The code waits longer, for the sake of tokens that lag. Safety must not depend on that. */
#define has_passed(time) (clock >= time)
#define closed_until max(state.lapsed_until, state.lost_until)
#define is_unused(copy, step) (step > copy.last_step && !has(copy.spent, step))

/* State::turn, at the cluster */
#define held state.lease[state.deputy]
#define is_held(step) (is_odd(step) && state.deputy != NOBODY)
#define is_nobodys(step) \
  (is_odd(step) && step < closed_until || is_held(step) && step < held.doubt_until)
#define needs_note(step) (is_held(step) && held.holder && step < held.until)
#define is_good(note) \
  (note == held.holder || broken(SkipNote) || note && broken(TrustOldNote))

#define note_lapse(time) when(!broken(ForgetLapsedLeases), raise(state.lapsed_until, time))

/* It keeps the revision, which stands for the log index. */
inline forget(d) {
  state.lease[d].exists = false;
  state.lease[d].has_terms = false;
  state.lease[d].holder = 0;
  state.lease[d].until = 0;
  state.lease[d].doubt_until = 0;
  state.lease[d].handed_in = 0;
  state.deputy = (state.deputy == d -> NOBODY : state.deputy)
}

inline set_deputy(d) {
  when(!state.lease[d].exists,
    state.lease[d].exists = true;
    state.lease[d].revision++;
    state.lease[d].handed_in = (broken(ForgetHandIn) -> 0 : place(state.lease[d].revision, 0)));
  state.lease[d].has_terms = true
}

inline renew_lease(d, proposer, what) {
  when(state.lease[d].holder && state.lease[d].holder != proposer && !broken(TrustJournal),
    raise(state.lease[d].doubt_until, min(clock + LEAD, state.lease[d].until)));
  state.lease[d].holder = proposer;
  state.lease[d].revision++;
  when(state.lease[d].has_terms, raise(state.lease[d].until, clock + LENGTH));
  if
  :: what == release && has_passed(state.lease[d].doubt_until) ->
    note_lapse(state.lease[d].doubt_until);
    state.deputy = (state.deputy == d -> NOBODY : state.deputy)
  :: what == claim && state.site == d && state.lease[d].has_terms && state.deputy != d ->
    if
    :: state.deputy == NOBODY || broken(TakeLeasedToken) -> state.deputy = d
    :: else -> when(has_passed(end_of(held)), note_lapse(end_of(held)); state.deputy = d)
    fi
  :: else
  fi
}

inline return_lease(d) {
  state.lease[d].revision++;
  if
  :: !state.lease[d].has_terms && has_passed(state.lease[d].doubt_until) ->
    note_lapse(state.lease[d].doubt_until);
    forget(d)
  :: else ->
    state.lease[d].holder = 0;
    state.lease[d].until = 0
  fi
}

inline hand_in(d) {
  each_step(
    when(deputy[d].batch[i] > (broken(HandInTwice) -> 0 : state.lease[d].handed_in),
      if
      :: CLOCKS && i > clock + LEAD -> add(state.spent, i)
      :: else -> state.last_step = (broken(RewindOnHandIn) -> i : max(state.last_step, i))
      fi;
      when(is_ahead && broken(DateByHandIn), add(state.misdated, i));
      check(!has(state.recorded, i), "A login is in the record twice.\n");
      add(state.recorded, i)));
  each_step(raise(state.lease[d].handed_in, deputy[d].batch[i]))
}

inline lose_all_but(survivor) {
  each_deputy(
    state.is_removed[i] = i != survivor;
    when(i != survivor && state.lease[i].exists,
      when(!broken(ForgetLostLeases),
        raise(state.lost_until, end_of(state.lease[i]));
        raise(state.lost_until, (state.lease[i].has_terms -> clock + LENGTH : 0)));
      forget(i)))
}

#define running_until(d) \
  (state.is_removed[d] || broken(ReclaimFromMember) -> 0 : state.lease[d].until)

inline reclaim_leases() {
  state.lost_until = min(state.lost_until, clock + LEAD);
  state.lapsed_until = min(state.lapsed_until,
    max(clock + LEAD, max(running_until(0), running_until(DEPUTIES - 1))));
  each_deputy(
    when(state.is_removed[i] && state.lease[i].exists,
      state.lease[i].doubt_until = min(end_of(state.lease[i]), clock + LEAD);
      state.lease[i].has_terms = false;
      state.lease[i].holder = 0;
      state.lease[i].until = 0))
}

/* core/src/time_correction.rs. The token does not drift here, so a login's time is its step. */
inline correct_time() {
  when(state.last_step > now,
    state.last_step = 0;
    each_step(
      when(has(state.recorded, i) && i > now, add(state.spent, i));
      when(has(state.recorded, i) && i <= now && !has(state.misdated, i), state.last_step = i)))
}

inline copy_lease(to, from) {
  to.exists = from.exists;
  to.has_terms = from.has_terms;
  to.revision = from.revision;
  to.holder = from.holder;
  to.until = from.until;
  to.doubt_until = from.doubt_until;
  to.handed_in = from.handed_in
}

inline copy_state(target, source) {
  each_deputy(
    copy_lease(target.lease[i], source.lease[i]);
    target.is_removed[i] = source.is_removed[i]);
  target.site = source.site;
  target.deputy = source.deputy;
  target.last_step = source.last_step;
  target.spent = source.spent;
  target.recorded = source.recorded;
  target.lapsed_until = source.lapsed_until;
  target.lost_until = source.lost_until
}
