package node_test

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

// TestANewProfileTakesAnAccountThatItsUserHas restores an account in a node that was started
// before its user said that they have one.
func TestANewProfileTakesAnAccountThatItsUserHas(t *testing.T) {
	longtest.Only(t)
	for _, by := range []string{"words", "file", "link"} {
		t.Run(by, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				id, all := w.group("Ann", "Bob")
				ann, laptop := all[0], w.add("New")
				w.say(ann, id, "hello")
				w.settled(id, 1, all...)
				laptop.restores(by, ann)
				laptop.close()
				laptop.config.Name = ""
				laptop.open()
				if got, want := laptop.person(), ann.person(); got != want {
					t.Fatalf("the account is %s, want Ann's %s", got, want)
				}
				if by != "words" { // these do not say where the chats are
					w.shows(laptop, id, "hello")
				}
			})
		})
	}
}

// restores takes an account from another party's node, until that is done.
func (p *party) restores(by string, of *party) {
	p.w.t.Helper()
	ctx, from := p.w.t.Context(), demes.RestoreFrom{Passphrase: "long enough, I hope"}
	switch by {
	case "words":
		words, err := of.Words(ctx)
		if err != nil {
			p.w.t.Fatal(err)
		}
		from.Words = strings.Join(words, " ")
	case "file":
		file, err := of.ExportAccount(ctx, from.Passphrase)
		if err != nil {
			p.w.t.Fatal(err)
		}
		from.File = file
	case "link":
		link, _, err := of.AddDevice(ctx)
		if err != nil {
			p.w.t.Fatal(err)
		}
		from.Link = link
		state, err := p.Restore(ctx, from)
		devices, _ := of.Devices(ctx)
		if err != nil || state.Done || devices.Pending == nil || devices.Pending.Code != state.Code {
			p.w.t.Fatalf("the new device shows %+v, %v; the other has %+v", state, err, devices.Pending)
		}
		if err := of.ConfirmDevice(ctx, state.Code); err != nil {
			p.w.t.Fatal(err)
		}
	}
	if state, err := p.Restore(ctx, from); err != nil || !state.Done {
		p.w.t.Fatalf("restore by %s: %+v, %v", by, state, err)
	}
}

func TestAProfileWithChatsKeepsItsAccount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		_, all := w.group("Ann", "Bob")
		_, err := all[0].Restore(t.Context(), demes.RestoreFrom{Words: "any"})
		if !errors.Is(err, &demes.Error{Code: demes.CodeProfileExists}) {
			t.Errorf("restored into a profile with chats: %v", err)
		}
	})
}
