/* Who may vote: Raft with changes of the council, and devices that forget.

   Four devices, a council of three: devices 0, 1 and 2, or 1, 2 and 3. The host
   changes from one to the other and back. Device 0 may go to another line of the
   chat once, which costs it its Raft memory, and come back. At any time devices
   campaign, vote, and take the log of a leader, in any order; whoever does nothing
   sleeps. -DNAME plants a mistake, see README.md. */

#ifndef TERMS
#define TERMS 2
#endif
#ifndef LENGTH                       /* of the log */
#define LENGTH 6
#endif
#define DEVICES 4
#define NOBODY 15

/* The rules, by the names of README.md. -DONLY=NAME checks one of them alone. */
mtype = { COMMITTED_STAYS, LEADER_HAS_ALL, ONE_LEADER };
#ifdef ONLY
#define checked(which) (which == ONLY)
#else
#define checked(which) true
#endif
#define rule(which, holds) if :: checked(which) && !(holds) -> printf("broken: %e\n", which); assert(false) :: else fi

/* Entries of the log: 8 * term + kind. */
#define HOST 1                       /* a term begins; it names the same council again */
#define NAME_A 2                     /* the record that names a council... */
#define NAME_B 3
#define JOIN_A 4                     /* ...Raft's joint change to it... */
#define JOIN_B 5
#define DONE 6                       /* ...and its end */
#define A 7                          /* devices 0, 1 and 2 */
#define B 14                         /* devices 1, 2 and 3 */
#define kind(e) ((e) % 8)

typedef Device {
  byte term;
  byte vote;                         /* in this term */
  byte got;                          /* votes that it got in this term; 0: no candidate */
  bool leads;
  byte size;
  byte log[LENGTH];
  byte commit;
  bool seated;                       /* it takes part in Raft */
  byte from;                         /* it votes only for logs as new as this entry: index + 1 */
  byte fromterm
}
Device d[DEVICES];
byte acked[20];                      /* 4 * term + device: how much of that term's log it acknowledged */
byte leader[5];                      /* of each term, plus one */
byte settled[LENGTH], nsettled, settledterm;
bool forgot;
byte mark;                           /* how much log device 0 had when it forgot */

#define has(set, x) ((set) & (1 << (x)))
#define two(set) ((set) & ((set) - 1))     /* at least two: a majority of three */

hidden byte k, n, council, old, set, named, r;

#ifdef NO_JOINT                      /* the new council decides at once */
#define joint(old) 0
#else
#define joint(old) old
#endif

/* The configuration of device i: what its committed log says. old is 0, except in a joint one. */
inline configuration(i) {
  council = (d[i].size -> A : 0); old = 0; named = council;
  for (k : 0 .. d[i].commit) {
     if
     :: k < d[i].commit && kind(d[i].log[k]) == JOIN_A -> old = joint(council); council = A
     :: k < d[i].commit && kind(d[i].log[k]) == JOIN_B -> old = joint(council); council = B
     :: k < d[i].commit && kind(d[i].log[k]) == DONE -> old = 0
     :: k < d[i].commit && kind(d[i].log[k]) == NAME_A -> named = A
     :: k < d[i].commit && kind(d[i].log[k]) == NAME_B -> named = B
     :: else
     fi
  }
}
#define majority(set) (two((set) & council) && (!old || two((set) & old)))

inline append(i, what) {
  d[i].log[d[i].size] = 8 * d[i].term + what; d[i].size++; acked[4 * d[i].term + i] = d[i].size
}

/* Leader i commits what a majority has, and ends a joint change. */
inline advance(i) {
  configuration(i);
  n = d[i].size;
  do
  :: n > d[i].commit && d[i].log[n - 1] / 8 == d[i].term ->
     set = 0;
     for (k : 0 .. DEVICES - 1) { if :: acked[4 * d[i].term + k] >= n -> set = set | (1 << k) :: else fi }
     if :: majority(set) -> break :: else -> n-- fi
  :: else -> n = 0; break
  od;
  if
  :: n ->
     d[i].commit = n;
     for (k : 0 .. n - 1) {
        rule(COMMITTED_STAYS, k >= nsettled || settled[k] == d[i].log[k]);    /* what is settled stays */
        settled[k] = d[i].log[k]
     }
     if :: n > nsettled -> nsettled = n :: else fi;
     if :: d[i].term > settledterm -> settledterm = d[i].term :: else fi;
     configuration(i);
     if :: old && d[i].size == n && n < LENGTH -> append(i, DONE) :: else fi
  :: else
  fi
}

inline campaign(i) {
  configuration(i);
  if
  :: has(council | old, i) && d[i].seated && !d[i].leads && d[i].term < TERMS ->
     d[i].term++; d[i].vote = i; d[i].got = 1 << i;
     printf("%d campaigns in term %d\n", i, d[i].term)
  :: else
  fi
}

#define last(i) (d[i].size -> d[i].log[d[i].size - 1] / 8 : 0)

inline grant(j, i) {
  if
  :: d[i].got && !d[i].leads && d[j].seated && i != j &&
     (d[j].term < d[i].term || d[j].term == d[i].term && d[j].vote == NOBODY) &&
     (last(i) > last(j) || last(i) == last(j) && d[i].size >= d[j].size) &&
     (last(i) > d[j].fromterm || last(i) == d[j].fromterm && d[i].size >= d[j].from) ->
     d[j].term = d[i].term; d[j].vote = i; d[j].got = 0; d[j].leads = 0;
     d[i].got = d[i].got | (1 << j);
     printf("%d votes for %d in term %d\n", j, i, d[i].term);
     configuration(i);
     if
     :: majority(d[i].got) ->
        printf("%d leads term %d\n", i, d[i].term);
        rule(ONE_LEADER, !leader[d[i].term]);                            /* one leader in a term */
        leader[d[i].term] = i + 1;
        if
        :: settledterm < d[i].term -> for (k : 0 .. nsettled - 1) { rule(LEADER_HAS_ALL, k < d[i].size && d[i].log[k] == settled[k]) }
        :: else
        fi;
        d[i].leads = 1; d[i].got = 0;
        if :: d[i].size < LENGTH -> append(i, HOST) :: else fi
     :: else
     fi
  :: else
  fi
}

/* Device j takes the log of leader i. */
inline follow(j, i) {
  configuration(i);
  if
  :: d[i].leads && i != j && d[j].seated && d[j].term <= d[i].term && has(council | old, j) &&
     (acked[4 * d[i].term + j] < d[i].size || d[j].commit < d[i].commit || d[j].size < d[i].size) ->
     if :: d[j].term < d[i].term -> d[j].term = d[i].term; d[j].vote = NOBODY :: else fi;
     d[j].got = 0; d[j].leads = 0;
     for (k : 0 .. LENGTH - 1) { d[j].log[k] = d[i].log[k] }
     d[j].size = d[i].size; d[j].commit = d[i].commit; acked[4 * d[i].term + j] = d[i].size;
     printf("%d follows %d in term %d up to %d\n", j, i, d[i].term, d[i].size);
     advance(i)
  :: else
  fi
}

#define ready(i) (d[i].leads && d[i].commit == d[i].size && d[i].size < LENGTH)

/* Leader i, with nothing under way, names another council than the one it named last,
   or begins the change to that one. It stays a voter itself. */
inline name(i) {
  if
  :: ready(i) ->
     configuration(i);
     if
     :: !old && has(A + B - named, i) && (named == A || named == B) ->
        append(i, (named == A -> NAME_B : NAME_A)); printf("%d names council %d\n", i, A + B - named)
     :: else
     fi
  :: else
  fi
}
inline change(i) {
  if
  :: ready(i) ->
     configuration(i);
     if
     :: !old && named != council && has(named, i) ->
        append(i, (named == A -> JOIN_A : JOIN_B)); printf("%d changes to council %d\n", i, named);
        /* who is added is a new follower to it */
        for (k : 0 .. DEVICES - 1) { if :: has(named & ~council, k) -> acked[4 * d[i].term + k] = 0 :: else fi }
     :: else
     fi
  :: else
  fi
}

#ifdef FORGETS_TERM
#define keep_term d[0].term = 0; d[0].vote = NOBODY
#else
#define keep_term d[0].vote = 0      /* it may have voted in this term */
#endif
#ifdef KEEPS_SEAT
#define seat_kept 1
#else
#define seat_kept 0
#endif
#ifdef OLD_RECORD                    /* it reads the log again, and takes an old record for a new one */
#define size_kept 0
#else
#define size_kept d[0].size
#endif
#ifdef VOTES_AT_ONCE
#define first_vote(r) 0
#else
#define first_vote(r) r
#endif

/* Device 0 goes to another line and comes back, without its memory. */
inline forget() {
  if
  :: !forgot ->
     forgot = 1; mark = size_kept;
     printf("0 forgets\n");
     keep_term; d[0].got = 0; d[0].leads = 0; d[0].size = 0; d[0].commit = 0; d[0].seated = seat_kept;
     for (k : 0 .. LENGTH - 1) { d[0].log[k] = 0 }
  :: else
  fi
}

/* Device me without a seat reads what device by knows to be settled. It takes a seat if
   a record names it that is newer than all that it ever held. */
inline sit(me, by) {
  if
  :: !d[me].seated && me != by && d[by].commit ->
     r = 0; set = A;
     for (k : 0 .. d[by].commit - 1) {
        if
        :: kind(d[by].log[k]) == NAME_A -> set = A
        :: kind(d[by].log[k]) == NAME_B -> set = B
        :: else
        fi;
        if
        :: kind(d[by].log[k]) <= NAME_B && has(set, me) && !r && (me || k >= mark) -> r = k + 1
        :: else
        fi
     }
     if
     :: r ->
        d[me].seated = 1; d[me].from = first_vote(r); d[me].fromterm = first_vote(d[by].log[r - 1] / 8);
        printf("%d has a seat, named by entry %d\n", me, r)
     :: else
     fi
  :: else
  fi
}

#define pick(x) if :: x = 0 :: x = 1 :: x = 2 :: x = 3 fi

active proctype devices() {
  byte i, j;
  d_step {
    for (i : 0 .. 2) { d[i].seated = 1; d[i].term = 1; d[i].vote = 1; d[i].size = 1; d[i].commit = 1; d[i].log[0] = 8 + HOST; acked[4 + i] = 1 }
    d[3].vote = NOBODY; d[1].leads = 1; leader[1] = 2; settled[0] = 8 + HOST; nsettled = 1; settledterm = 1; i = 0
  }
  do
  :: atomic {
       pick(i);
       if
       :: d[i].seated && !d[i].leads && d[i].term < TERMS -> d_step { campaign(i); i = 0 }
       :: d[i].got -> pick(j); d_step { grant(j, i); i = 0; j = 0 }
       :: d[i].leads -> d_step { name(i); i = 0 }
       :: d[i].leads -> d_step { change(i); i = 0 }
       :: d[i].leads -> pick(j); d_step { follow(j, i); i = 0; j = 0 }
       :: i == 0 && !forgot -> d_step { forget(); i = 0 }
       :: !d[i].seated -> pick(j); d_step { sit(i, j); i = 0; j = 0 }
       :: else -> i = 0
       fi
     }
  od
}
