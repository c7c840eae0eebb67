package sample_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/compat"
	"github.com/demes-chat/demes/internal/compat/sample"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
	"github.com/demes-chat/demes/internal/longtest"
)

// TestFriendsGoOn needs no click of anybody. Cy, who had missed a join, a leave and a change of host,
// updates a month after the others.
func TestFriendsGoOn(t *testing.T) {
	longtest.Only(t)
	inEachRelease(t, "friends", func(w *world) {
		t, ducks, trip := w.t, w.chat("Ducks"), w.chat("Next trip")
		ann, tablet, bo := w.open("Ann"), w.open("Ann's tablet"), w.open("Bo")
		w.haveRead(ducks, []*person{ann, tablet, bo}, "Is anybody there?")
		w.talk(ducks, ann, tablet, bo)

		eve := w.blank("Eve").start("Eve").join(w.Invite)
		eve.getsHistory(ducks, ann)
		if title := eve.view(ducks).Title; title != "Ducks and geese" {
			t.Errorf("the newcomer sees the title %q", title)
		}
		w.sameChanges(ducks, eve, ann, tablet, bo)
		export := must(transcript.Check(must(eve.Transcript(t.Context(), ducks, transcript.Part{Signed: true}))(t).HTML()))(t)
		if len(export.Messages) != len(ann.texts(ducks)) || len(export.Signers) < 2 {
			t.Errorf("the export has %d messages and %d signers, want %d and several", len(export.Messages), len(export.Signers), len(ann.texts(ducks)))
		}

		for _, p := range []*person{tablet, eve, ann, bo} {
			p.stop()
		}
		time.Sleep(30 * 24 * time.Hour)
		cy := w.open("Cy")
		w.talk(ducks, tablet.start(""), eve.start(""), ann.start(""), bo.start(""), cy)
		cy.getsHistory(ducks, ann)

		must(0, bo.StartChat(t.Context(), trip))(t)
		w.until("the lobby has started", func() bool {
			return bo.view(trip).Phase == demes.PhaseLive && cy.view(trip).Phase == demes.PhaseLive
		})
		w.talk(trip, bo, cy)
	})
}

func TestWhoHadLeftComesBack(t *testing.T) {
	longtest.Only(t)
	inEachRelease(t, "friends", func(w *world) {
		ducks, ann, bo, di := w.chat("Ducks"), w.open("Ann"), w.open("Bo"), w.open("Di")
		w.talk(ducks, ann, w.open("Ann's tablet"), bo)
		di.join(w.Invite).getsHistory(ducks, ann)
		w.talk(ducks, ann, bo, di)
	})
}

func TestAccountsAreRestored(t *testing.T) {
	longtest.Only(t)
	inEachRelease(t, "friends", func(w *world) {
		t, ducks := w.t, w.chat("Ducks")
		want := decode[demes.AccountView](t, w.Profile("Ann").Account).Account
		restore := func(name string, from demes.RestoreFrom) *person {
			p := w.blank(name).start(name)
			must(p.Restore(t.Context(), from))(t)
			p.stop()
			if got := p.start("").Describe().Account; got != want {
				t.Errorf("%s has the account %s, want %s", name, got, want)
			}
			return p
		}
		restore("the words", demes.RestoreFrom{Words: strings.Join(w.Words, " ")}).stop()
		bo, cy := w.open("Bo"), w.open("Cy")
		w.talk(ducks, bo, cy)
		ann := restore("the file", demes.RestoreFrom{File: w.AccountFile, Passphrase: sample.Passphrase})
		w.until("Ann is back in her chat", func() bool { return len(must(ann.Chats(t.Context()))(t)) == 1 })
		ann.getsHistory(ducks, bo)
		w.talk(ducks, ann, bo, cy)
	})
}

// TestGuestsGoOn has a log that today's rules would judge differently from the first release's: who
// sees the founder's notes, and who is founder after her.
func TestGuestsGoOn(t *testing.T) {
	longtest.Only(t)
	inEachRelease(t, "guests", func(w *world) {
		notes, bo, cy, di := w.chat("Notes"), w.open("Bo"), w.open("Cy"), w.open("Di")
		saw := slices.Contains(bo.texts(notes), "A note to myself")
		w.talk(notes, bo, cy, di)
		di.getsHistory(notes, cy)
		w.blank("Fay").start("Fay").join(cy.invite(notes)) // a chat of the first release gets its next founder at a commit
		w.sharesHistory(notes, bo, cy, di)
		eve := w.blank("Eve").start("Eve").join(cy.invite(notes))
		eve.getsHistory(notes, cy)
		w.talk(notes, bo, cy, di, eve)
		w.sameChanges(notes, eve, cy, di)
		if sees := slices.Contains(bo.texts(notes), "A note to myself"); sees != saw {
			w.t.Errorf("the first guest sees the founder's note: %t, and before the update: %t", sees, saw)
		}
	})
}

// crowd runs a test on the seven electors of the first release. Three of them have a commit and a
// message that were never final. The other four have gone on without these.
func crowd(t *testing.T, test func(w *world, choir demes.ChatID, open func(places ...int) []*person)) {
	in(t, compat.All()[0], "crowd", func(w *world) {
		test(w, w.chat("Choir"), func(places ...int) (people []*person) {
			for _, place := range places {
				people = append(people, w.open(w.Profiles[place].Name))
			}
			return people
		})
	})
}

var choirSaid = []string{"All seven have this", "Only three have this", "Four go on", "Without the three"}

func TestChatWaitsForMostOfItsElectors(t *testing.T) {
	longtest.Only(t)
	crowd(t, func(w *world, choir demes.ChatID, open func(...int) []*person) {
		all := open(3, 4, 5)
		time.Sleep(30 * time.Second)
		if v := all[0].view(choir); v.Host != nil || len(v.CanContinue) == 0 {
			w.t.Fatalf("three of seven have the host %v, and could continue without %v", v.Host, v.CanContinue)
		}
		all = append(all, open(6)...)
		w.talk(choir, all...)
		all = append(all, open(0, 1, 2)...)
		w.haveRead(choir, all, choirSaid...)
		w.talk(choir, all...)
	})
}

func TestElectorsWithDifferentLogsUpdateAtOnce(t *testing.T) {
	longtest.Only(t)
	crowd(t, func(w *world, choir demes.ChatID, open func(...int) []*person) {
		all := open(0, 1, 2, 3, 4, 5, 6)
		w.haveRead(choir, all, choirSaid...)
		w.talk(choir, all...)
	})
}

// TestCommitThatWasNotFinalCounts: nobody has the keys of that commit yet, so nobody could help with
// a rejoin. The others then follow into a line that begins before their last generation.
func TestCommitThatWasNotFinalCounts(t *testing.T) {
	longtest.Only(t)
	crowd(t, func(w *world, choir demes.ChatID, open func(...int) []*person) {
		all := open(0, 1, 2)
		w.until("they can continue", func() bool { return len(all[0].view(choir).CanContinue) > 0 })
		var missing []demes.DeviceID
		for _, peer := range all[0].view(choir).CanContinue {
			missing = append(missing, must(demes.ParseDeviceID(peer.Device))(w.t))
		}
		must(0, all[0].ContinueChat(w.t.Context(), choir, missing))(w.t)
		w.talk(choir, all...)
		for place := 3; place < 7; place++ {
			all = append(all, open(place)...)
			w.talk(choir, all...)
		}
		w.haveRead(choir, all, choirSaid...)
	})
}
