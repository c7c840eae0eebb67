/* How people continue a chat that lost its council, and how its lines find each other.

   HONEST people and one that lies are in a chat. They meet a few times: some of
   them are connected for a while and tell each other all that they know. Whoever
   has no host may then continue the chat, and the others follow by themselves. In
   the end the honest people meet without the liar's help. Then one click must be
   enough to have them in one line that has a host, with all that was written.

   Raft is taken as correct here, see voters.pml: a majority of a line's voters that
   remember how they voted has a host, and settles. -DNAME plants a mistake, see
   README.md. */

#ifndef HONEST
#define HONEST 3
#endif
#ifndef MEETINGS                     /* before the last one */
#define MEETINGS 3
#endif
#ifndef LINES                        /* continuations before the last meeting */
#define LINES 2
#endif
#define MOST_LINES (LINES + 2)
#define ALL ((1 << HONEST) - 1)

/* The liar is the last person. In a chat of two honest people there is none. */
#define LIAR HONEST
#ifdef NO_LIAR
#define PEOPLE HONEST
#else
#define PEOPLE (HONEST + 1)
#endif

#if PEOPLE > 2 && !defined(ONE_IS_ENOUGH)
#define ENOUGH 2
#else
#define ENOUGH 1
#endif
#define is_most(n, people) (2 * (n) > (people) || (people) == 2 && (n) == 1)

/* The rules, by the names of README.md. -DONLY=NAME checks one of them alone. */
mtype = { ONE_LINE, HAS_HOST, NOTHING_LOST, MOVING_ENDS, FINDS_HOST, NOBODY_LURED, SETTLED_STAYS };
#ifdef ONLY
#define checked(which) (which == ONLY)
#else
#define checked(which) true
#endif
#define rule(which, holds) if :: checked(which) && !(holds) -> printf("broken: %e\n", which); assert(false) :: else fi

/* What can be written. */
#define MESSAGE 1                    /* by the last of the honest people */
#define REMOVAL 2                    /* of the liar, by the first */

typedef Line {
  byte parent;
  byte number;                       /* a hash: it decides when nothing else does */
  byte voters;                       /* the council: a set of people */
  byte left;                         /* voters that went to another line and forgot how they voted */
  byte log                           /* settled by a majority without the liar */
}
typedef Person {
  byte line;
  byte log;                          /* settled here */
  byte tail;                         /* held, and not settled */
  byte stand[HONEST + 1]             /* newest known of each person: 8 * n + 7 - line; 0: none */
}
Line line[MOST_LINES];               /* 0 is the chat as it began */
Person p[HONEST];
byte lines, wrote;

byte here, helps;                    /* who meets, and whether the liar does its part */

#define has(set, x) ((set) & (1 << (x)))
#define stands_in(s) (7 - (s) % 8)
#define removed(i) ((p[i].log | p[i].tail) & REMOVAL)

/* Rules that a planted mistake changes. */
#ifdef REMOVED_COUNT
#define silenced(i) false
#else
#define silenced(i) removed(i)
#endif
#ifdef NO_NUMBER
#define smaller(c, best) (p[i].line == c)
#else
#define smaller(c, best) (line[c].number < line[best].number)
#endif
#ifdef NO_RETURN
#define stays(l) (choice[l] && p[i].line == l)
#else
#define stays(l) choice[l]
#endif
#ifdef OWN_LINE
#define joins(l) (!hosts[p[i].line] && line[l].parent == p[i].line)
#elif defined(STAYS_AHEAD)
#define joins(l) (line[l].parent != p[i].line || !(p[i].log & ~logs[l]))
#else
#define joins(l) true
#endif
#ifdef ANY_LINE
#define can_join(l) (hosts[l] || l)
#else
#define can_join(l) hosts[l]
#endif
#ifdef NO_LOOK
#define waits(l) false
#elif defined(NO_MINUTE)
#define waits(l) (council[l] && !hosts[l])
#else
#define waits(l) (early && council[l] && !hosts[l])
#endif

/* Is line x line y, or a continuation of it? With y > 0. */
#define up(x) line[(x) % MOST_LINES].parent
#define within(x, y) (x == y || x && (up(x) == y || up(x) && up(up(x)) == y))

/* What look finds out about each line. */
hidden byte logs[MOST_LINES];        /* the longest settled log that is here */
hidden byte honest[MOST_LINES];      /* honest voters that are here and remember */
hidden byte sure[MOST_LINES];        /* they are a majority of the council */
hidden byte council[MOST_LINES];     /* a majority of the council seems to be here */
hidden byte hosts[MOST_LINES];       /* the line has a host now */
hidden byte living[MOST_LINES];      /* and enough people are with it */
hidden byte with[MOST_LINES];        /* honest people that are here and in this line */
hidden byte choice[MOST_LINES];        /* where may lead there */

hidden byte i, j, k, l, c, n, x, best, most, moved, rounds, top, early, enough, second, held, step;
hidden byte goes[HONEST];

inline count(set) {
  n = 0;
  for (k : 0 .. PEOPLE - 1) { if :: has(set, k) -> n++ :: else fi }
}

/* Which lines have a host, by those who are here. Early, nobody has been elected
   yet, and only a council of one has a host. */
inline look() {
  for (l : 0 .. lines) {
     logs[l] = 0; honest[l] = 0; with[l] = 0;
     for (j : 0 .. HONEST - 1) {
        if
        :: has(here, j) && p[j].line == l ->
           logs[l] = logs[l] | p[j].log; with[l]++;
           if :: has(line[l].voters & ~line[l].left, j) -> honest[l]++ :: else fi
        :: else
        fi
     }
     count(line[l].voters);
     sure[l] = 2 * honest[l] > n;
     x = (has(here, LIAR) && has(line[l].voters, LIAR));
     council[l] = 2 * (honest[l] + x) > n;
     hosts[l] = 2 * (honest[l] + (x && helps)) > n && (n == 1 || !early);
     living[l] = hosts[l] && with[l] + (has(here, LIAR) && helps) >= ENOUGH;
#ifdef CLAIM_IS_ENOUGH
     if :: has(here, LIAR) && l == 0 -> living[l] = true :: else fi
#endif
  }
}

/* Everybody here learns the newest stand of each person, what waits, and who was removed. */
inline tell() {
  n = 0;
  for (j : 0 .. HONEST - 1) { if :: has(here, j) -> n = n | (p[j].log & REMOVAL) | p[j].tail :: else fi }
  for (j : 0 .. HONEST - 1) { if :: has(here, j) -> p[j].tail = n & ~p[j].log :: else fi }
  for (j : 0 .. PEOPLE - 1) {
     n = 0;
     for (k : 0 .. HONEST - 1) { if :: has(here, k) && p[k].stand[j] > n -> n = p[k].stand[j] :: else fi }
     for (k : 0 .. HONEST - 1) { if :: has(here, k) -> p[k].stand[j] = n :: else fi }
  }
}

/* Does a line to choose continue line x, or is it x? */
#define leads(x) (choice[x] || under(x, 1) || under(x, 2) || under(x, 3) || under(x, 4))
#define under(x, y) (y <= lines && choice[y % MOST_LINES] && within(y, x))

/* In which continuation of line l do most people stand, as far as person i knows? */
inline favourite() {
  best = 0; most = 0;
  for (c : 1 .. lines) {
     if
     :: line[c].parent == l && leads(c) ->
        n = 0;
        for (j : 0 .. PEOPLE - 1) {
           if
           :: p[i].stand[j] && within(stands_in(p[i].stand[j]), c) && !(j == LIAR && silenced(i)) -> n++
           :: else
           fi
        }
        if
        :: n > most || n && n == most && smaller(c, best) -> best = c; most = n
        :: else
        fi
     :: else
     fi
  }
}

/* Where does person i go? From the first line on, as long as a continuation wins.
   At first only lines count that have a host and enough people. If that leads
   nowhere, a host alone is enough, unless the council of i's own line is here and
   about to elect one. */
inline decide() {
  goes[i] = p[i].line; enough = ENOUGH; l = 0; second = 0;
  for (c : 0 .. lines) { choice[c] = living[c] }
  do
  :: true ->
     favourite();
     x = PEOPLE - (PEOPLE > HONEST && removed(i));
     if
     :: best && (is_most(most, x) || !stays(l) && most >= enough) -> l = best
     :: else ->
        if
        :: choice[l] -> if :: !second || joins(l) -> goes[i] = l :: else fi; break
        :: !choice[l] && !second && !waits(p[i].line) ->
           second = 1; enough = 1; l = 0;
           for (c : 0 .. lines) { choice[c] = can_join(c) }
        :: else -> break
        fi
     fi
  od
}

inline go_to(to) {
#ifndef TAIL_DROPPED
  p[i].tail = p[i].tail | p[i].log;
#endif
  line[p[i].line].left = line[p[i].line].left | (1 << i);
  p[i].log = logs[to]; p[i].tail = p[i].tail & ~logs[to]; p[i].line = to;
  p[i].stand[i] = (p[i].stand[i] / 8 + 1) * 8 + 7 - to;
  printf("%d goes to line %d\n", i, to)
}

/* All who are here decide at once, and go, until nobody wants to. */
inline gather() {
  rounds = 0;
  do
  :: true ->
     tell(); look(); moved = 0;
     for (i : 0 .. HONEST - 1) { if :: has(here, i) -> decide() :: else -> goes[i] = p[i].line fi }
     for (i : 0 .. HONEST - 1) {
        if
        :: goes[i] != p[i].line ->
           /* the liar alone takes nobody away from people who have their council */
           n = 0;
           for (j : 0 .. HONEST - 1) { if :: stands_in(p[i].stand[j]) == goes[i] || p[j].line == goes[i] -> n = 1 :: else fi }
           rule(NOBODY_LURED, n || !goes[i] || PEOPLE == 2 && !removed(i) || !(sure[p[i].line] && with[p[i].line] >= ENOUGH));
           rule(FINDS_HOST, hosts[goes[i]]);   /* it finds a host there */
           go_to(goes[i]); moved = 1
        :: else
        fi
     }
     rounds++;
     rule(MOVING_ENDS, rounds < 13);            /* it comes to an end */
     if :: !moved && early -> early = 0 :: !moved && !early -> break :: else fi
  od
}

/* A line with a host settles what is held here, and its council follows who is there. */
inline settle() {
  look();
  for (c : 0 .. lines) {
     if
     :: hosts[c] ->
        /* what honest voters settled in this line does not move */
        rule(SETTLED_STAYS, !honest[c] || !(line[c].log & ~logs[c]));
        n = 0; top = 0;
        for (i : 0 .. HONEST - 1) {
           if :: has(here, i) && p[i].line == c -> logs[c] = logs[c] | p[i].tail; n = n | (1 << i) :: else fi
        }
#ifdef REMOVAL_VOID                  /* unless its author is there to repeat it */
        if :: !has(here, 0) && !(line[c].log & REMOVAL) -> logs[c] = logs[c] & ~REMOVAL :: else fi;
#endif
        if :: sure[c] -> line[c].log = logs[c] :: else fi;
        for (i : 0 .. HONEST - 1) { if :: has(n, i) -> p[i].log = logs[c]; p[i].tail = 0 :: else fi }
        if :: has(here, LIAR) && helps && !(logs[c] & REMOVAL) -> n = n | (1 << LIAR) :: else fi;
        /* three of those who are here, the liar among them if it can */
        i = PEOPLE; j = 0;
        do
        :: i > 0 && j < 3 -> i--; if :: has(n, i) -> top = top | (1 << i); j++ :: else fi
        :: else -> break
        od;
        if
        :: j == 2 && PEOPLE > 2 && !(line[c].voters & (line[c].voters - 1)) ->
           i = 0;                    /* one voter becomes three, of whom one may sleep */
           do :: has(n, i) -> i++ :: else -> break od;
           top = top | (1 << i); j = 3
        :: else
        fi;
        if :: j == 3 -> line[c].voters = top; line[c].left = line[c].left & ~(top & n) :: else fi
     :: else
     fi
  }
}

/* The liar signs that it is in line to, newer than all that those here know of it. To
   others it may have said something else with the same number. */
inline lie(to) {
  printf("the liar says that it is in line %d\n", to);
  n = 0;
  for (i : 0 .. HONEST - 1) { if :: has(here, i) && p[i].stand[LIAR] > n -> n = p[i].stand[LIAR] :: else fi }
  for (i : 0 .. HONEST - 1) { if :: has(here, i) -> p[i].stand[LIAR] = (n / 8 + 1) * 8 + 7 - to :: else fi }
}

inline begin(from, num, first) {
  lines++;
  line[lines].parent = from; line[lines].number = num; line[lines].voters = 1 << (first); line[lines].log = 0; logs[lines] = 0;
  printf("line %d continues %d, number %d, first %d\n", lines, from, num, first)
}

/* Person by wants to go on. If it has no host, whoever has settled most of its line continues it. */
inline click(by, num) {
  look(); l = p[by].line;
  if
  :: !hosts[l] && !waits(l) ->
     i = by;
     for (j : 0 .. HONEST - 1) { if :: has(here, j) && p[j].line == l && p[j].log > p[i].log -> i = j :: else fi }
     begin(l, num, i);
     line[lines].log = p[i].log; logs[lines] = p[i].log;
     go_to(lines)
  :: else
  fi
}

active proctype people() {
  byte met, who, by, num;
  d_step {
    line[0].number = 9;              /* larger than any */
#if PEOPLE > 2
    line[0].voters = 3 | (1 << (PEOPLE - 1))
#else
    line[0].voters = 1
#endif
  }
  do
  :: met <= MEETINGS ->
     atomic {
     /* who is there, and whether somebody clicks */
     by = HONEST;
     if
     :: met < MEETINGS ->
        who = 1;
        do :: who < ALL -> who++ :: break od;
        if
        :: true
#ifndef NO_LIAR
        :: who = who | (1 << LIAR)
        :: who = who | (1 << LIAR); helps = 1
#endif
        fi;
        if
        :: true
        :: lines < LINES && has(who, 0) -> by = 0
        :: lines < LINES && HONEST > 1 && has(who, 1) -> by = 1
        :: lines < LINES && HONEST > 2 && has(who, 2) -> by = 2
        :: lines < LINES && HONEST > 3 && has(who, 3) -> by = 3
        fi;
        if :: num = lines + 1 :: by < HONEST -> num = 7 - lines fi
     :: else ->                      /* the last time: all, or all but the first */
        if :: who = ALL :: HONEST > 2 -> who = ALL - 1 fi;
#ifndef NO_LIAR
        who = who | (1 << LIAR);     /* silent */
#endif
        by = HONEST - 1; num = 8
     fi;
     here = who; who = 0;
     /* what is written */
     if
     :: true
     :: d_step { met < MEETINGS && has(here, HONEST - 1) && !(wrote & MESSAGE) -> wrote = wrote | MESSAGE; p[HONEST - 1].tail = p[HONEST - 1].tail | MESSAGE }
#ifndef NO_LIAR
     :: d_step { met < MEETINGS && has(here, 0) && !(wrote & REMOVAL) -> wrote = wrote | REMOVAL; p[0].tail = p[0].tail | REMOVAL }
#endif
     fi;
     /* the liar alone continues the chat, or says that it is in some line */
     if
     :: true
     :: d_step { met < MEETINGS && has(here, LIAR) && lines < LINES -> begin(0, 0, LIAR); lie(lines); n = 0 }
     :: d_step { met < MEETINGS && has(here, LIAR) && lines > 0 -> lie(1); n = 0 }
     :: d_step { met < MEETINGS && has(here, LIAR) && lines > 1 -> lie(2); n = 0 }
     fi;
     d_step {
       printf("%d meet, the liar helps: %d\n", here, helps);
       held = 0;
       for (i : 0 .. HONEST - 1) { if :: has(here, i) -> held = held | p[i].log | p[i].tail :: else fi }
       early = 1; step = 0;
       do
       :: true ->
          gather(); settle();
          if
          :: step == 0 && by < HONEST && (met == MEETINGS || lines < LINES) -> click(by, num); step = 1
          :: else -> break
          fi
       od;
       if
       :: met == MEETINGS ->
          look(); x = p[HONEST - 1].line;
          rule(HAS_HOST, hosts[x]);
          for (i : 0 .. HONEST - 1) { if :: has(here, i) -> rule(ONE_LINE, p[i].line == x); rule(NOTHING_LOST, !(held & ~p[i].log)) :: else fi }
       :: else
       fi;
       met++; here = 0; helps = 0; by = 0; num = 0
     }
     }
  :: else -> break
  od
}
