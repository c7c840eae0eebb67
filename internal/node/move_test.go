package node_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node/admission"
)

func (p *party) moves() (outgoing, incoming *demes.MoveView) {
	devices, err := p.Devices(p.w.t.Context())
	if err != nil {
		p.w.t.Fatal(err)
	}
	return devices.Move, devices.IncomingMove
}

func (p *party) move() *demes.MoveView {
	v, _ := p.moves()
	return v
}

func (p *party) incomingMove() *demes.MoveView {
	_, v := p.moves()
	return v
}

func (p *party) awaitReadyMove() {
	p.w.t.Helper()
	p.w.until("the move is ready", func() bool { return len(p.move().Waits) == 0 })
}

// addFolder restarts a party with a folder for files, without which it has none of their streams.
func (p *party) addFolder() {
	p.close()
	p.folder = p.w.t.TempDir()
	p.open()
}

// Ben knows only the old device, and would not believe the new one once that is revoked.
func TestAMoveWaitsForAPartnerWhoIsAway(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		old, ben := w.add("ana"), w.add("ben")
		old.addFolder()
		pair := w.chatOf(old, ben)
		w.say(old, pair, "hello")
		w.settled(pair, 1, old, ben)
		ben.close()
		next := w.enrolBy(old.BeginMove, old, "ana's new laptop")
		next.addFolder()
		time.Sleep(2 * time.Minute)
		want := []demes.MoveWait{{Chat: pair.String(), Title: old.chat(pair).Title, For: demes.MoveWaitsForMembers, People: &[]string{"ben"}}}
		for side, v := range map[string]*demes.MoveView{"old": old.move(), "new": next.incomingMove()} {
			if v == nil || !reflect.DeepEqual(v.Waits, want) {
				t.Fatalf("the %s device shows %+v, want the waits %+v", side, v, want)
			}
		}

		ben.open()
		old.awaitReadyMove()
		ben.close()
		if err := old.FinishMove(); err != nil {
			t.Fatal(err)
		}
		w.until("the move is done", func() bool { return old.move().Done })
		w.until("the new device shows no move", func() bool { return next.incomingMove() == nil })
		old.kill()
		ben.open()
		w.say(next, pair, "from my new laptop")
		w.shows(ben, pair, "hello", "from my new laptop")
	})
}

func TestAMoveLeavesAQuorumWithoutTheOldDevice(t *testing.T) {
	for _, mover := range []int{0, 1} { // the host, and another voter
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			w.files = true
			all := []*party{w.add("ana"), w.add("ben"), w.add("cy")}
			old, other := all[mover], all[1-mover]
			group := w.chatOf(all...)
			time.Sleep(time.Minute)
			all[2].kill()
			next := w.enrolBy(old.BeginMove, old, "a new laptop")
			time.Sleep(time.Minute)
			old.awaitReadyMove()
			if err := old.FinishMove(); err != nil {
				t.Fatal(err)
			}
			w.until("the move is done", func() bool { return old.move().Done })
			old.kill()
			w.say(next, group, "from my new laptop")
			w.settled(group, 1, next, other)
		})
	}
}

func TestAMoveNamesTheVotersWhoCouldAdmitTheNewDevice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.files = true
		old, ben, cy := w.add("ana"), w.add("ben"), w.add("cy")
		w.chatOf(old, ben, cy)
		time.Sleep(time.Minute)
		ben.kill()
		cy.kill()
		w.enrolBy(old.BeginMove, old, "a new laptop")
		time.Sleep(time.Minute)
		waits := old.move().Waits
		if len(waits) != 1 || !slices.Equal(slices.Sorted(slices.Values(waits[0].Names())), []string{"ben", "cy"}) {
			t.Errorf("the move waits for %+v, want ben or cy", waits)
		}
	})
}

func TestAMoveNamesOpenLinksAndEndsOnBothSidesWhenCancelled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.files = true
		old := w.add("ana")
		id, _ := old.foundsWithApp()
		next := w.enrolBy(old.BeginMove, old, "ana's new laptop")
		old.awaitReadyMove()
		if links := old.move().OpenLinks; len(links) > 0 {
			t.Errorf("without an invite, the move names links of %q", links)
		}
		old.invite(id)
		if links := old.move().OpenLinks; !slices.Equal(links, []string{"Ducks"}) {
			t.Errorf("the move names links of %q, want Ducks", links)
		}
		if err := old.CancelMove(); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		if v := next.incomingMove(); v != nil {
			t.Errorf("after the cancellation, the new device shows %+v", v)
		}
	})
}

func TestWhatAnAppStoresMoves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.files = true
		old := w.add("ana")
		id, sent := old.foundsWithApp()
		app := eventID(t, sent.ID)
		store := func(p *party, level string) {
			if err := p.StoreForApp(t.Context(), id, app, map[string]string{"level": level}); err != nil {
				t.Fatal(err)
			}
		}
		store(old, "7")
		next := w.enrolBy(old.BeginMove, old, "ana's new laptop")
		hasWhenReady := func(want string) {
			t.Helper()
			old.awaitReadyMove()
			if items, err := next.AppStorage(t.Context(), id, app); err != nil || items["level"] != want {
				t.Fatalf("the new device has %v, %v; want level %s", items, err, want)
			}
		}
		hasWhenReady("7")

		next.close()
		store(old, "8")
		next.open()
		hasWhenReady("8")

		store(next, "20") // she plays on there
		store(old, "9")
		hasWhenReady("20")
	})
}

func (p *party) importText(id demes.ChatID, text string) demes.ImportView {
	export := "13/03/2024, 10:01 - Ben: " + text + "\n13/03/2024, 10:02 - Ana: " + text + ", you say?\n"
	v, err := p.Import(p.w.t.Context(), id, demes.NewImport{}, int64(len(export)), strings.NewReader(export))
	if err != nil {
		p.w.t.Fatal(err)
	}
	return v
}

// hasImportsLater checks a party's imports after the longest pause between two offers.
func (p *party) hasImportsLater(id demes.ChatID, want ...string) {
	p.w.t.Helper()
	time.Sleep(11 * time.Minute)
	all, err := p.ListImports(p.w.t.Context(), id)
	var got []string
	for _, one := range all {
		if one.Problem == nil {
			got = append(got, one.ID)
		}
	}
	if err != nil || !slices.Equal(got, want) {
		p.w.t.Fatalf("%s has the imports %q, %v; want %q", p.name, got, err, want)
	}
}

func TestAFurtherDeviceGetsUnsharedImportsOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.files = true
		laptop, ben := w.add("ana"), w.add("ben")
		pair := w.chatOf(laptop, ben)
		first := laptop.importText(pair, "Hello")
		tablet := w.enrol(laptop, "ana's tablet")
		tablet.hasImportsLater(pair, first.ID)
		second := tablet.importText(pair, "Later")
		laptop.hasImportsLater(pair, first.ID, second.ID)
		ben.hasImportsLater(pair)

		if err := tablet.DeleteImport(t.Context(), pair, first.ID, true); err != nil {
			t.Fatal(err)
		}
		if err := laptop.ClearHistory(t.Context(), pair); err != nil {
			t.Fatal(err)
		}
		tablet.close()
		tablet.open()
		tablet.hasImportsLater(pair, second.ID)
		laptop.hasImportsLater(pair)
	})
}

func TestAnImportThatIsDeletedDuringAMoveStaysDeleted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.files = true
		old := w.add("ana")
		id, _ := old.foundsWithApp()
		imported := old.importText(id, "Hello")
		next := w.enrolBy(old.BeginMove, old, "ana's new laptop")
		next.hasImportsLater(id, imported.ID)
		if err := old.DeleteImport(t.Context(), id, imported.ID, true); err != nil {
			t.Fatal(err)
		}
		next.hasImportsLater(id)
	})
}

func TestAMoveNamesTheDisappearingMessagesOfALeftChat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.files = true
		old := w.add("ana")
		left, _ := old.foundsWithApp()
		kept, _ := old.foundsWithApp()
		for _, id := range []demes.ChatID{left, kept} {
			if err := old.SetSettings(t.Context(), id, demes.SettingsChange{DisappearAfterS: new(int64(3600))}); err != nil {
				t.Fatal(err)
			}
			old.say(id, "for today")
		}
		if err := old.LeaveChat(t.Context(), left); err != nil {
			t.Fatal(err)
		}
		next := w.enrolBy(old.BeginMove, old, "ana's new laptop")
		old.awaitReadyMove()
		if named := old.move().Disappearing; !slices.Equal(named, []string{"Ducks"}) {
			t.Errorf("the move names %q, want only the chat that was left", named)
		}
		if texts := next.texts(kept); !slices.Contains(texts, "for today") {
			t.Errorf("the other chat has moved as %q, without its disappearing message", texts)
		}
	})
}

func TestTheLastingLinkSurvivesAMove(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.files = true
		old, ben := w.add("ana"), w.add("ben")
		group := w.chatOf(old, ben, w.add("cy"))
		time.Sleep(time.Minute)
		poster, err := old.InviteLasting(t.Context(), group, admission.LastingOptions{Approval: new(false)})
		old.ok(err)
		next := w.enrolBy(old.BeginMove, old, "a new laptop")
		time.Sleep(time.Minute)
		old.awaitReadyMove()
		old.ok(old.FinishMove())
		w.until("the move is done", func() bool { return old.move().Done })
		time.Sleep(time.Minute)
		shown, err := next.LastingLink(t.Context(), group)
		next.ok(err)
		if next.InviteID(shown.Link) != next.InviteID(poster.Link) {
			t.Fatal("the new device shows another link")
		}
		if v := w.add("di").join(shown.Link, ""); v.State != demes.JoinJoined {
			t.Errorf("the guest's join is %+v", v)
		}
	})
}
