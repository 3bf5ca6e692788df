/* A site that is alone: one token, its deputies, the cluster, and all that can happen to them.
 * Time is counted in the token's steps. See README.md; `run` sets the macros. */

mtype = {
  None, BothAccept,
  /* The rules. Those with a control in core/src/mutant.rs have its name. */
  SkipNote, ForgetNotes, TrustOldNote, NoteUsedStep, NoteWhileAlone, TakeAnyStep, OutliveLease,
  TrustJournal, SkipJournal, HandInTwice, RewindOnHandIn, TakeLeasedToken,
  ForgetRelease, TrustOldRenewal, ForgetLapsedLeases, ForgetLostLeases, ForgetReturn,
  GiveBackEarly, LeadFreely,
  ForkWithoutJournal, ForgetHandIn, DateByHandIn, ForgetEarlierNotes, ReclaimFromMember,
  ForgetNotesOnResume, ForgetGivingUp, RestartNumbering, TrustDisk, ExtendOnResume,
  /* What the product relies on, and cannot check */
  ReclaimFromLiveDeputy, SaveBeforePermission, LoseJournalWithWrongClock, OldDiskAfterReturn
}
mtype = { renewal, claim, release, give_back }
#define broken(variant) (VARIANT == variant)

#define LAST 3 /* the steps are 1 to LAST */
#define LEAD 1
#define NOBODY DEPUTIES

#define max(a, b) ((a) > (b) -> (a) : (b))
#define min(a, b) ((a) < (b) -> (a) : (b))
#define raise(variable, value) variable = max(variable, value)
#define has(set, step) ((set >> step) & 1)
#define add(set, step) set = set | 1 << step
#define is_odd(step) (step % 2 == 1)
#define place(revision, number) (revision * (LAST + 1) + number)
#define when(condition, action) if :: condition -> action :: else fi
#define each_step(action) for (i : 1 .. LAST) { action }; i = 0
#define each_deputy(action) for (i : 0 .. DEPUTIES - 1) { action }; i = 0
#define check(condition, complaint) when(!(condition), printf(complaint); assert(false))
/* A token may have drifted by any amount, unless the scenario is about clocks or an old disk. */
#define shows(step, time) ((!CLOCKS || step == time) && (!OLD_DISK || step < time + LEAD))

byte i;
byte now = 1;
byte accepted, accepted_alone; /* sets of steps */
byte crashes, moves, changes, leaps, removals;

inline accept(step) {
  check(!has(accepted, step), "That step has counted twice.\n");
  add(accepted, step)
}

#include "cluster.pml"
#include "deputy.pml"

Replicated saved; /* a backup, or the log of the node that survives */
bool is_saved, is_recovered;

inline accept_at_cluster(step) {
  d_step {
    shows(step, clock) && is_unused(state, step) && !is_nobodys(step) &&
    (!needs_note(step) || is_good(note[step])) ->
    printf("The cluster accepts step %d.\n", step);
    accept(step);
    state.last_step = step;
    add(state.recorded, step);
    each_step(when(i <= step, note[i] = 0));
    check(!(broken(BothAccept) && deputy[0].is_alone && accepted_alone),
      "Both sides have accepted a login in one cut.\n")
  }
}

/* What the cluster itself has accepted in lost entries is outside the promise. */
inline recover(survivor) {
  is_recovered = true;
  copy_state(state, saved);
  lose_all_but(survivor);
  accepted = accepted_alone | state.recorded;
  for (d : 0 .. DEPUTIES - 1) {
    me.proposal[0].kind = 0;
    me.proposal[1].kind = 0;
    each_step(me.batch[i] = 0);
    if
    :: d == survivor -> restart(); catch_up()
    :: else -> me.owed = 0
    fi
  }
  d = 0
}

#define is_off_if_gone(d) (!state.is_removed[d] || deputy[d].is_off)

/* The cluster, time and the administrator. After the first step `d` is 0, which is deputy A. */
init {
  byte d;
  d_step {
    when(broken(SaveBeforePermission),
      printf("The state was saved before A became a deputy.\n");
      saved.deputy = NOBODY;
      is_saved = true);
    printf("It is step 1, and A holds the token for the steps before %d.\n", now + LENGTH);
    for (d : 0 .. DEPUTIES - 1) {
      me.process = d + 1;
      set_deputy(d);
      renew_lease(d, me.process, renewal);
      catch_up()
    }
    d = 0
  }
  atomic { run run_deputy(0); when(DEPUTIES == 2, run run_deputy(1)) }
  do
  :: accept_at_cluster(1)
  :: accept_at_cluster(2)
  :: accept_at_cluster(3)
  :: d_step { now < LAST -> now++; printf("Step %d begins.\n", now) }

  :: d_step {
    moves < MOVES ->
    moves++;
    state.site = 1 - state.site;
    printf("The person moves to %c's site.\n", 'A' + state.site)
  }
  :: d_step {
    changes < CHANGES && state.lease[d].has_terms ->
    printf("An administrator forbids A to go alone.\n");
    changes++;
    state.lease[d].has_terms = false
  }
  :: d_step {
    !state.lease[d].has_terms && !state.is_removed[d] ->
    printf("An administrator allows A to go alone.\n");
    set_deputy(d)
  }

  :: d_step {
    removals < REMOVALS && !state.is_removed[d] ->
    printf("An administrator removes A.\n");
    removals++;
    state.is_removed[d] = true;
    me.owed = 0
  }
  :: d_step {
    state.is_removed[d] && state.lease[d].exists && has_passed(end_of(state.lease[d])) ->
    printf("The cluster forgets A's lease.\n");
    note_lapse(end_of(state.lease[d]));
    forget(d)
  }
  :: d_step {
    state.is_removed[d] && !me.is_off ->
    printf("A is switched off for good.\n");
    me.is_off = true;
    open_notes()
  }
  :: d_step {
    (state.is_removed[0] || closed_until > clock) &&
    (is_off_if_gone(0) && is_off_if_gone(DEPUTIES - 1) || broken(ReclaimFromLiveDeputy)) ->
    printf("An administrator reclaims the leases.\n");
    reclaim_leases()
  }

  :: d_step {
    RECOVERS && !is_saved ->
    printf("The state is saved.\n");
    is_saved = true;
    copy_state(saved, state);
    each_deputy(deputy[i].can_survive = true)
  }
  :: d_step {
    is_saved && !is_recovered ->
    printf("A cluster without deputies goes on from the saved state.\n");
    recover(NOBODY)
  }
  :: d_step {
    is_saved && !is_recovered && deputy[DEPUTIES - 1].can_survive ->
    printf("%c recovers, from the saved state.\n", 'A' + DEPUTIES - 1);
    recover(DEPUTIES - 1)
  }

  :: d_step {
    CLOCKS && leaps == 0 && now < LAST ->
    printf("The cluster's clock leaps to step %d.\n", AHEAD);
    leaps++;
    is_ahead = true
  }
  /* No login is on its way for so long. */
  :: d_step {
    is_ahead ->
    printf("The cluster's time is put back to step %d.\n", now);
    is_ahead = false;
    correct_time();
    each_step(note[i] = 0)
  }
  od
}
