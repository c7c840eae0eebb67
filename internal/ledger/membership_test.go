package ledger_test

import (
	"crypto/ed25519"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/council"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
	"github.com/demes-chat/demes/mls"
)

const hour = 3_600_000

// scene is one named part of a test.
type scene struct {
	name string
	do   func(s *ledgertest.Script)
}

// inLiveChat plays scenes in a live chat of two. Three more authors are not members yet.
func inLiveChat(t *testing.T, scenes []scene) {
	for _, c := range scenes {
		t.Run(c.name, func(t *testing.T) {
			s := ledgertest.NewScript(t, 4)
			s.Joins(s.A[1])
			s.Starts()
			c.do(s)
		})
	}
}

func TestInviteIsGoodWhileItLasts(t *testing.T) {
	inLiveChat(t, []scene{
		{"while it has uses", func(s *ledgertest.Script) {
			key := s.Invites(s.A[1], 1, 2, hour)
			s.Commits(s.A[0], "", ledgertest.Add(s.Request(s.A[2], key)))
			s.Commits(s.A[1], "", ledgertest.Add(s.Request(s.A[3], key))) // any member may admit
			s.Commits(s.A[0], ledger.VoidInvite, ledgertest.Add(s.Request(s.A[4], key)))
		}},
		{"the last use taken twice in one commit", func(s *ledgertest.Script) {
			key := s.Invites(s.A[1], 1, 1, hour)
			s.Commits(s.A[0], ledger.VoidInvite, ledgertest.Add(s.Request(s.A[2], key)), ledgertest.Add(s.Request(s.A[3], key)))
			s.Commits(s.A[0], "", ledgertest.Add(s.Request(s.A[2], key)))
		}},
		{"two commits race for the last use", func(s *ledgertest.Script) {
			key := s.Invites(s.A[1], 1, 1, hour)
			first, second := s.Request(s.A[2], key), s.Request(s.A[3], key)
			s.Commits(s.A[0], "", ledgertest.Add(first))
			s.Commits(s.A[1], ledger.VoidInvite, ledgertest.Add(second))
		}},
		{"until it expires by log time", func(s *ledgertest.Script) {
			key := s.Invites(s.A[1], 1, 9, hour)
			s.Now += hour
			s.Commits(s.A[0], "", ledgertest.Add(s.Request(s.A[2], key)))
			s.Now++
			s.Commits(s.A[0], ledger.VoidInvite, ledgertest.Add(s.Request(s.A[3], key)))
			s.Now -= 2 * hour // log time does not go back
			late := s.Request(s.A[3], key)
			s.Now += 2 * hour
			s.Commits(s.A[0], ledger.VoidInvite, ledgertest.Add(late))
		}},
		{"until it is revoked by its author", func(s *ledgertest.Script) {
			key := s.Invites(s.A[1], 1, 9, hour)
			s.ApplyEvent(s.A[1], demes.KindRevoke, wire.Marshal(&wire.Revoke{InviteKey: key.Public().(ed25519.PublicKey)}), "")
			s.Commits(s.A[0], ledger.VoidInvite, ledgertest.Add(s.Request(s.A[2], key)))
		}},
		{"until it is revoked by the founder", func(s *ledgertest.Script) {
			key := s.Invites(s.A[1], 1, 9, hour)
			s.ApplyEvent(s.A[0], demes.KindRevoke, wire.Marshal(&wire.Revoke{InviteKey: key.Public().(ed25519.PublicKey)}), "")
			s.Commits(s.A[0], ledger.VoidInvite, ledgertest.Add(s.Request(s.A[2], key)))
		}},
		{"while its author is a member", func(s *ledgertest.Script) {
			key := s.Invites(s.A[1], 1, 9, hour)
			s.ApplyEvent(s.A[1], demes.KindLeave, nil, "")
			s.Commits(s.A[0], "", ledgertest.Add(s.Request(s.A[2], key))) // its author has left, and is not removed yet
			s.Commits(s.A[0], "", ledgertest.Remove(s.A[1]))
			s.Commits(s.A[0], ledger.VoidInvite, ledgertest.Add(s.Request(s.A[3], key)))
		}},
	})
}

func TestInviteIsGoodForItsRequest(t *testing.T) {
	inLiveChat(t, []scene{
		{"only once", func(s *ledgertest.Script) {
			key := s.Invites(s.A[1], 1, 9, hour)
			request := s.Request(s.A[2], key)
			s.Commits(s.A[0], "", ledgertest.Add(request))
			s.Commits(s.A[0], ledger.VoidRight, ledgertest.Add(s.Request(s.A[2], key)))
			again := s.PlanCommit(s.A[0], ledgertest.Add(request))
			again.Order.Add = nil // MLS refuses to add a leaf twice
			s.Submit(again, ledger.VoidRight)
			s.Commits(s.A[0], "", ledgertest.Remove(s.A[2]))
			s.Commits(s.A[0], "", ledgertest.Add(request)) // a removed member can be let in again
		}},
		{"for a request that has not expired", func(s *ledgertest.Script) {
			key := s.Invites(s.A[1], 1, 9, 100*hour)
			request := s.Request(s.A[2], key)
			s.Now += hour + 1
			s.Commits(s.A[0], ledger.VoidInvite, ledgertest.Add(request))
		}},
		{"for this chat", func(s *ledgertest.Script) {
			key := s.Invites(s.A[1], 1, 9, hour)
			other := wire.SealJoin(s.A[2].Key, key, &wire.JoinBody{Chat: make([]byte, 32), Cert: s.A[2].Cert(), Name: "x", NotAfterMs: s.Now + hour})
			s.Commits(s.A[0], ledger.VoidMalformed, ledgertest.Add(other))
		}},
		{"for a request that its key signed", func(s *ledgertest.Script) {
			key := s.Invites(s.A[1], 1, 9, hour)
			request := s.Request(s.A[2], key)
			request.InviteSignature = s.Request(s.A[3], key).GetInviteSignature()
			s.Commits(s.A[0], ledger.VoidMalformed, ledgertest.Add(request))
		}},
		{"never, when nobody made it", func(s *ledgertest.Script) {
			s.Commits(s.A[0], ledger.VoidInvite, ledgertest.Add(s.Request(s.A[2], ledgertest.KeyOf(77))))
		}},
	})
}

func TestWhoMayLetInWhoKnocks(t *testing.T) {
	s := ledgertest.NewScript(t, 4)
	s.Joins(s.A[1])
	s.Commits(s.A[1], ledger.VoidRight, ledgertest.Add(s.Request(s.A[2], nil)))
	s.Commits(s.A[0], "", ledgertest.Add(s.Request(s.A[2], nil)))
	padded := s.Request(s.A[3], nil)
	padded.InviteSignature = make([]byte, 60_000)
	s.Commits(s.A[0], ledger.VoidMalformed, ledgertest.Add(padded))
	s.Starts()
	s.Commits(s.A[1], "", ledgertest.Add(s.Request(s.A[3], nil)))
	s.ApplyEvent(s.A[0], demes.KindSettings, settingsPayload(true, 0), "")
	s.Commits(s.A[1], ledger.VoidRight, ledgertest.Add(s.Request(s.A[4], nil)))
	s.Commits(s.A[0], "", ledgertest.Add(s.Request(s.A[4], nil)))
}

func TestWhoMayRemoveWhom(t *testing.T) {
	s := ledgertest.NewScript(t, 3)
	s.Joins(s.A[1], s.A[2], s.A[3])
	founder, one, two := s.A[0], s.A[1], s.A[2]
	s.Commits(one, ledger.VoidRight, ledgertest.Remove(two))
	s.Commits(one, ledger.VoidRight, ledgertest.Remove(one))
	s.Commits(one, ledger.VoidRight, ledgertest.Remove(founder))
	s.Commits(founder, ledger.VoidRight, ledgertest.Remove(founder))
	s.Commits(founder, ledger.VoidMalformed, ledgertest.Remove(ledgertest.NewAuthor(9)))
	s.GivesRole(founder, one, demes.RoleAdmin, "")
	s.Commits(one, ledger.VoidRight, ledgertest.Remove(founder))
	s.Commits(one, "", ledgertest.Remove(two))
	s.Commits(founder, "", ledgertest.Remove(one))
	s.ApplyEvent(s.A[3], demes.KindLeave, nil, "")
	s.Commits(founder, "", ledgertest.Remove(s.A[3]))
	if len(s.State.Members) != 1 || len(s.State.Gone) != 3 {
		t.Fatalf("%d members and %d gone, want 1 and 3", len(s.State.Members), len(s.State.Gone))
	}
}

func TestWhoHasLeftIsRemovedByAnybody(t *testing.T) {
	s := ledgertest.NewScript(t, 2)
	s.Joins(s.A[1], s.A[2])
	s.ApplyEvent(s.A[0], demes.KindLeave, nil, "") // the founder too
	s.Commits(s.A[1], "", ledgertest.Remove(s.A[0]))
	s.Commits(s.A[2], ledger.VoidRight, ledgertest.Remove(s.A[1])) // the founder's role went to the longest-standing member
}

// TestTheFoundersRoleIsPassedOn removes the founder's devices one by one. With the last
// one, the role goes to the longest-standing admin, or else to the longest-standing member.
func TestTheFoundersRoleIsPassedOn(t *testing.T) {
	for _, c := range []struct {
		name  string
		admin int // 0: nobody
		heir  int
	}{
		{"to who came first", 0, 1},
		{"to an admin, who came later", 3, 3},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := ledgertest.NewScript(t, 4)
			phone := s.A[0].Device(50)
			s.Joins(phone, s.A[1], s.A[2], s.A[3])
			second := s.A[c.heir].Device(51)
			s.Commits(s.A[2], "", ledgertest.Add(s.Request(second, nil)))
			if c.admin != 0 {
				s.GivesRole(s.A[0], s.A[c.admin], demes.RoleAdmin, "")
			}
			s.Starts()
			founders := func(when string, want ...*ledgertest.Author) {
				t.Helper()
				for d, m := range s.State.Members {
					is := slices.ContainsFunc(want, func(a *ledgertest.Author) bool { return a.ID == d })
					if is != (m.Role == demes.RoleFounder) {
						t.Errorf("%s: %s has the role %s", when, m.Name, m.Role)
					}
				}
				if !slices.ContainsFunc(want, func(a *ledgertest.Author) bool { return a.ID == s.State.Founder }) {
					t.Errorf("%s: the founder is %s", when, s.State.Founder.Short())
				}
			}
			s.ApplyEvent(s.A[0], demes.KindLeave, nil, "")
			s.Commits(s.A[2], "", ledgertest.Remove(s.A[0]))
			founders("with a phone left", phone)
			s.ApplyEvent(phone, demes.KindLeave, nil, "")
			s.Commits(s.A[2], "", ledgertest.Remove(phone))
			founders("with nothing left", s.A[c.heir], second)
			other := s.A[2]
			s.Commits(other, ledger.VoidRight, ledgertest.Remove(s.A[c.heir]))
			s.GivesRole(second, other, demes.RoleAdmin, "") // it has the founder's rights
			s.Commits(s.A[c.heir], "", ledgertest.Remove(other))
		})
	}
}

// late has an author write a commit for an epoch that is over.
func late(s *ledgertest.Script, by *ledgertest.Author, epoch uint64, changes ...*wire.Change) {
	s.T.Helper()
	s.ApplyEvent(by, demes.KindCommit, wire.Marshal(&wire.Commit{Epoch: epoch, Mls: []byte{1}, Changes: changes}), ledger.VoidEpoch)
}

// TestALateRemovalSilences has removals arrive after their epoch is over. They do not
// change the keys, but the removed devices are silenced if the author had the right to
// remove them, and then anybody can remove them.
func TestALateRemovalSilences(t *testing.T) {
	silenced := func(s *ledgertest.Script, who *ledgertest.Author, want bool) {
		s.T.Helper()
		if got := s.State.Members[who.ID].Leaving; got != want {
			s.T.Fatalf("%s is silenced: %v, want %v", who.Name, got, want)
		}
	}
	inLiveScript(t, mls.X25519, []scene{
		{"by the founder", func(s *ledgertest.Script) {
			s.Commits(s.A[2], "")
			late(s, s.A[0], s.State.Epoch-1, ledgertest.Remove(s.A[1]))
			silenced(s, s.A[1], true)
			s.Apply(s.Write(s.A[1], s.Draft(s.A[1], demes.KindProfile, wire.Marshal(&wire.Profile{Name: "x"}))), ledger.Ignored, "")
			s.Commits(s.A[2], "", ledgertest.Remove(s.A[1])) // a plain member can remove only who has left
		}},
		{"by a member of its own person's device", func(s *ledgertest.Script) {
			phone := s.A[1].Device(50)
			s.Commits(s.A[1], "", ledgertest.Add(s.Request(phone, nil)))
			s.Commits(s.A[2], "")
			late(s, s.A[1], s.State.Epoch-1, ledgertest.Remove(phone))
			silenced(s, phone, true)
		}},
		{"not by who has no right to", func(s *ledgertest.Script) {
			s.Commits(s.A[2], "")
			late(s, s.A[1], s.State.Epoch-1, ledgertest.Remove(s.A[2]), ledgertest.Remove(s.A[0]), ledgertest.Remove(s.A[1]), ledgertest.Remove(s.A[3]))
			for _, a := range s.A[:3] {
				silenced(s, a, false)
			}
		}},
		{"not who joined again since", func(s *ledgertest.Script) {
			old := s.State.Epoch
			s.Commits(s.A[0], "", ledgertest.Remove(s.A[1]))
			s.Commits(s.A[2], "", ledgertest.Add(joiner(s, 1)))
			late(s, s.A[0], old, ledgertest.Remove(s.A[1]))
			late(s, s.A[0], old+1, ledgertest.Remove(s.A[1]))
			silenced(s, s.A[1], false)
			s.SendMessage(s.A[1], "here again", "")
			s.Commits(s.A[2], "", ledgertest.Add(joiner(s, 3)))
			late(s, s.A[0], old+2, ledgertest.Remove(s.A[1])) // this commit is from after it joined again
			silenced(s, s.A[1], true)
		}},
	})
}

func TestAReturningDeviceContinuesItsLog(t *testing.T) {
	s := ledgertest.NewScript(t, 1)
	s.Joins(s.A[1])
	profile := wire.Marshal(&wire.Profile{Name: "again"})
	old := s.Write(s.A[1], s.Draft(s.A[1], demes.KindProfile, profile))
	s.Apply(old, ledger.Consumed, "")
	s.Commits(s.A[0], "", ledgertest.Remove(s.A[1]))
	s.Apply(old, ledger.Ignored, "")
	s.Joins(s.A[1])
	if m := s.State.Members[s.A[1].ID]; m.LastSeq != s.A[1].Seq || m.LastHash != s.A[1].Prev {
		t.Fatalf("its log goes on after %d, want %d", m.LastSeq, s.A[1].Seq)
	}
	s.Apply(old, ledger.Ignored, "")
	s.ApplyEvent(s.A[1], demes.KindProfile, profile, "")
}

// TestTheOldestFormerDevicesAreForgotten checks the limit MaxGone
// (spec/wire.md#limits).
func TestTheOldestFormerDevicesAreForgotten(t *testing.T) {
	s := ledgertest.NewScript(t, 1)
	for i := range ledger.MaxGone + 10 {
		d := demes.DeviceID{byte(i), byte(i >> 8), 1}
		s.State.Gone[d] = ledger.Gone{LastSeq: 1, Index: uint64(i)}
	}
	s.Joins(s.A[1])
	if n := len(s.State.Gone); n != ledger.MaxGone {
		t.Fatalf("%d former devices are remembered, want %d", n, ledger.MaxGone)
	}
	if _, kept := s.State.Gone[demes.DeviceID{9, 0, 1}]; kept {
		t.Error("one of the oldest is remembered")
	}
	if _, kept := s.State.Gone[demes.DeviceID{10, 0, 1}]; !kept {
		t.Error("one too many was forgotten")
	}
}

func TestChatIsFullAtItsLimits(t *testing.T) {
	s := ledgertest.NewScript(t, 1)
	for i := len(s.State.Members); i < ledger.BaseMembers; i++ {
		d := demes.DeviceID{byte(i), byte(i >> 8), 2}
		s.State.Members[d] = &ledger.Member{Device: d, Name: "x"}
	}
	s.Commits(s.A[0], ledger.VoidFull, ledgertest.Add(s.Request(s.A[1], nil)))
	for i := range uint64(ledger.MaxInvites) {
		s.Invites(s.A[0], i, 1, 1000)
	}
	s.ApplyEvent(s.A[0], demes.KindInvite, ledgertest.InvitePayload(ledgertest.KeyOf(1), 1, s.Now+1000), ledger.VoidFull)
	s.Now += 1001 // expired invites make room
	s.ApplyEvent(s.A[0], demes.KindInvite, ledgertest.InvitePayload(ledgertest.KeyOf(1), 1, s.Now+1000), "")
	if n := len(s.State.Invites); n != 1 {
		t.Errorf("%d invites, want 1", n)
	}
}

// TestLogTimeGoesBackOnlyFromAWrongClock has stamps jump. A little back does not change log
// time. More than LogTimeBack means that the clock before was wrong.
func TestLogTimeGoesBackOnlyFromAWrongClock(t *testing.T) {
	s := ledgertest.NewScript(t, 1)
	s.Joins(s.A[1])
	s.Starts()
	const year = 365 * 24 * hour
	for _, c := range []struct{ stamp, want int64 }{
		{5, 5}, {-hour, 5}, {5 - ledger.LogTimeBack, 5}, {4 - ledger.LogTimeBack, 4 - ledger.LogTimeBack}, {20 * year, 20 * year}, {7, 7}, {6, 7},
	} {
		s.Now = ledgertest.Start + c.stamp
		s.SendMessage(s.A[1], "what time is it?", "")
		if got := s.State.LogMs - ledgertest.Start; got != c.want {
			t.Fatalf("after a stamp of %+d ms: log time %+d, want %+d", c.stamp, got, c.want)
		}
	}
}

// TestAWrongClockHasNoLastingEffect has a host whose clock is 300 days ahead stamp commits
// that others must keep a distance to. Afterwards invites, new keys and rejoins work at
// once.
func TestAWrongClockHasNoLastingEffect(t *testing.T) {
	s := ledgertest.NewScript(t, 3)
	s.Joins(s.A[1], s.A[2])
	s.Starts()
	const ahead = 300 * 24 * hour
	s.Now += ahead
	s.Commits(s.A[1], "")
	s.SubmitRejoin(s.A[0], s.PlanRejoin(s.A[2]), "")
	s.Now -= ahead - 1_000
	key := s.Invites(s.A[1], 1, 1, hour)
	s.Commits(s.A[0], "", ledgertest.Add(s.Request(s.A[3], key))) // both are valid by the right time
	s.Commits(s.A[1], "")
	s.SubmitRejoin(s.A[0], s.PlanRejoin(s.A[2]), "")
	s.Commits(s.A[1], ledger.VoidRate)
	s.SubmitRejoin(s.A[0], s.PlanRejoin(s.A[2]), ledger.VoidRate)
}

// TestWaitsEndWhenLogTimeStandsStill has the host's clock stand still.
func TestWaitsEndWhenLogTimeStandsStill(t *testing.T) {
	s := ledgertest.NewScript(t, 2)
	s.Joins(s.A[1], s.A[2])
	s.Starts()
	s.Commits(s.A[1], "")
	s.SubmitRejoin(s.A[0], s.PlanRejoin(s.A[2]), "")
	for range ledger.GapEntries - 3 {
		s.SendMessage(s.A[0], "on we go", "")
	}
	s.Commits(s.A[1], ledger.VoidRate)
	s.Commits(s.A[1], "")
	s.SubmitRejoin(s.A[0], s.PlanRejoin(s.A[2]), "")
}

func TestRecordsAreTheHostsOfTheirTerm(t *testing.T) {
	longtest.Only(t)
	plan := func() *wire.RecordBody {
		return ledgertest.PlanRecord(ledger.Rank{Device: ledgertest.NewAuthor(1).ID, ScoreUs: 5})
	}
	const line = 7
	for _, c := range []struct {
		name string
		do   func(s *ledgertest.Script)
	}{
		{"a host record by a member, in a higher term", func(s *ledgertest.Script) {
			s.Record(s.A[1], 7, ledgertest.HostRecord(s.A[1]), ledger.Consumed)
			if s.State.Term != 7 || s.State.Host != s.A[1].ID {
				s.T.Errorf("host %s of term %d", s.State.Host.Short(), s.State.Term)
			}
		}},
		{"the next council by the host", func(s *ledgertest.Script) {
			s.Record(s.A[0], 3, ledgertest.HostRecord(s.A[2], s.A[0], s.A[2], s.A[1], s.A[3]), ledger.Consumed)
			want := []demes.DeviceID{s.A[0].ID, s.A[1].ID, s.A[2].ID} // sorted, once each, members only
			slices.SortFunc(want, demes.DeviceID.Compare)
			if !slices.Equal(s.State.Council, want) {
				s.T.Errorf("the council is %v, want %v", s.State.Council, want)
			}
		}},
		{"no council of nobody", func(s *ledgertest.Script) { s.Record(s.A[0], 3, ledgertest.HostRecord(), ledger.Ignored) }},
		{"no council of strangers alone", func(s *ledgertest.Script) { s.Record(s.A[0], 3, ledgertest.HostRecord(s.A[3]), ledger.Ignored) }},
		{"no council of more than there may be", func(s *ledgertest.Script) {
			s.Record(s.A[0], 3, ledgertest.HostRecord(slices.Repeat([]*ledgertest.Author{s.A[0]}, council.MaxVoters+1)...), ledger.Ignored)
		}},
		{"no host record by another in the same term", func(s *ledgertest.Script) { s.Record(s.A[1], 3, ledgertest.HostRecord(s.A[1]), ledger.Ignored) }},
		{"no host record in a lower term", func(s *ledgertest.Script) { s.Record(s.A[1], 2, ledgertest.HostRecord(s.A[1]), ledger.Ignored) }},
		{"no host record by one who is no member", func(s *ledgertest.Script) { s.Record(s.A[3], 4, ledgertest.HostRecord(s.A[0]), ledger.Ignored) }},
		{"a plan by the host", func(s *ledgertest.Script) { s.Record(s.A[0], 3, plan(), ledger.Consumed) }},
		{"no plan by another voter", func(s *ledgertest.Script) { s.Record(s.A[1], 3, plan(), ledger.Ignored) }},
		{"no plan in another term", func(s *ledgertest.Script) { s.Record(s.A[0], 4, plan(), ledger.Ignored) }},
		{"no plan of more than all members", func(s *ledgertest.Script) {
			s.Record(s.A[0], 3, ledgertest.PlanRecord(make([]ledger.Rank, ledger.BaseMembers+1)...), ledger.Ignored)
		}},
		{"no record of another term than its entry's", func(s *ledgertest.Script) {
			body := ledgertest.HostRecord(s.A[1])
			body.Chat, body.Line, body.Term = s.State.Chat[:], line, 9
			s.Record(s.A[1], 8, body, ledger.Ignored)
		}},
		{"no record of another line", func(s *ledgertest.Script) {
			body := ledgertest.HostRecord(s.A[1])
			body.Chat, body.Line, body.Term = s.State.Chat[:], line+1, 9
			s.Record(s.A[1], 9, body, ledger.Ignored)
		}},
		{"no record of another chat", func(s *ledgertest.Script) {
			body := ledgertest.HostRecord(s.A[1])
			body.Chat, body.Line, body.Term = make([]byte, 32), line, 9
			s.Record(s.A[1], 9, body, ledger.Ignored)
		}},
		{"no record of nothing", func(s *ledgertest.Script) { s.Record(s.A[1], 9, &wire.RecordBody{}, ledger.Ignored) }},
		{"no empty record", func(s *ledgertest.Script) {
			s.ApplyEntry(ledger.Entry{Line: line, Term: 9, Record: &wire.Record{}}, ledger.Ignored, "")
		}},
		{"no event signed as record", func(s *ledgertest.Script) {
			body := ledgertest.HostRecord(s.A[1])
			body.Chat, body.Line, body.Term = s.State.Chat[:], line, 9
			raw := wire.Marshal(body)
			s.ApplyEntry(ledger.Entry{Line: line, Term: 9, Record: &wire.Record{
				Body: raw, Device: s.A[1].ID[:], Signature: wire.Sign(s.A[1].Key, wire.LabelEvent, raw),
			}}, ledger.Ignored, "")
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := ledgertest.NewScript(t, 3)
			s.Joins(s.A[1], s.A[2])
			s.Starts()
			s.State.EnterLine(line, s.A[0].ID)
			s.Slot = 0
			s.Record(s.A[0], 3, ledgertest.HostRecord(s.A[0], s.A[1]), ledger.Consumed)
			s.T = t
			c.do(s)
		})
	}
}

func TestANewLineStartsSlotsAndTermsAgain(t *testing.T) {
	s := ledgertest.NewScript(t, 1)
	s.Joins(s.A[1])
	s.Record(s.A[0], 5, ledgertest.HostRecord(s.A[0]), ledger.Consumed)
	s.State.EnterLine(77, s.A[1].ID)
	if first := []demes.DeviceID{s.A[1].ID}; !slices.Equal(s.State.Council, first) {
		t.Errorf("the council begins as %v, want %v", s.State.Council, first)
	}
	s.Slot = 0
	s.Record(s.A[1], 2, ledgertest.HostRecord(s.A[1], s.A[0]), ledger.Consumed)
	if s.State.Term != 2 || s.State.Slot != 1 || s.State.Host != s.A[1].ID || len(s.State.Council) != 2 {
		t.Errorf("term %d, slot %d, host %s, %d voters; want 2, 1, %s, 2", s.State.Term, s.State.Slot, s.State.Host.Short(), len(s.State.Council), s.A[1].ID.Short())
	}
}

func TestOnlyLargeRulesAllowALargeCommit(t *testing.T) {
	s := ledgertest.NewScript(t, 1)
	large := s.Write(s.A[0], s.Draft(s.A[0], demes.KindCommit, make([]byte, s.State.MaxCommitSize()+1)))
	if got := ledger.NewPending().Accept(s.State, large); got != ledger.Full {
		t.Errorf("under the base rules it is pending: %v", got)
	}
	s.Apply(large, ledger.Ignored, "")
	s.State.Switched = wire.LargeRules
	if got := ledger.NewPending().Accept(s.State, large); got != ledger.Accepted {
		t.Errorf("under the large rules it is not pending: %v", got)
	}
}
