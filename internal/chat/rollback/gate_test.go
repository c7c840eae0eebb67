package rollback_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/rollback"
	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
)

// group is a chat of its founder Ann, and of Bo with a laptop and a phone.
type group struct {
	*ledgertest.Script
	ann, laptop, phone *ledgertest.Author
	fork               *ledger.State // before what the test settles
}

func newGroup(t *testing.T) *group {
	s := sessiontest.Chat(t, 2)
	g := &group{Script: s, ann: s.A[0], laptop: s.A[1], phone: s.A[1].Device(50)}
	s.Joins(g.phone)
	g.fork = s.State.Clone()
	return g
}

func (g *group) removeBo() {
	g.Commits(g.ann, "", ledgertest.Remove(g.laptop), ledgertest.Remove(g.phone))
}

// gate returns Ann's gate, and the changes that it finds after the fork.
func (g *group) gate() (*rollback.Gate, []rollback.Change) {
	d := sessiontest.As(g.Script, g.ann)
	gate := rollback.NewGate(d.Facts, d.Roster, d.Peers, func(uint64) (*ledger.State, error) { return g.fork.Clone(), nil })
	changes, err := gate.ChangesAfter(g.fork.Head.Index)
	if err != nil {
		g.T.Fatal(err)
	}
	return gate, changes
}

// Users see one line for such a removal, which names the laptop.
func TestEachDeviceOfARemovedPersonIsProtected(t *testing.T) {
	g := newGroup(t)
	g.removeBo()
	_, changes := g.gate()
	undone := rollback.Missing(changes, []rollback.Change{{Kind: demes.ChangeDeviceRemoved, Of: rollback.Party{Device: g.laptop.ID}}})
	if len(undone) != 1 || undone[0].Of.Device != g.phone.ID {
		t.Errorf("an order that removes only the laptop undoes %v, want the removal of the phone", undone)
	}
}

func TestProtectedChanges(t *testing.T) {
	for name, c := range map[string]struct {
		settle func(g *group)
		want   []string
	}{
		"a person is removed": {(*group).removeBo, []string{"removed laptop by ann", "removed phone by ann"}},
		"a device is revoked": {
			func(g *group) { g.Commits(g.laptop, "", ledgertest.Remove(g.phone)) },
			[]string{string(demes.ChangeDeviceRemoved) + " phone by "},
		},
		"a person is promoted": {
			func(g *group) { g.GivesRole(g.ann, g.laptop, demes.RoleAdmin, "") },
			[]string{"role laptop by ann"},
		},
		"a role without the right": {func(g *group) { g.GivesRole(g.laptop, g.ann, demes.RoleMember, ledger.VoidRight) }, nil},
		"a person leaves, and is then removed": {func(g *group) {
			g.ApplyEvent(g.laptop, demes.KindCommit, g.State.Departure(g.laptop.ID), ledger.VoidEpoch)
			g.ApplyEvent(g.laptop, demes.KindLeave, nil, "")
			g.removeBo()
		}, nil},
		"a removal in the form of a departure": {
			func(g *group) {
				g.ApplyEvent(g.ann, demes.KindCommit, g.State.Departure(g.ann.ID, g.phone.ID), ledger.VoidEpoch)
			},
			[]string{string(demes.ChangeDeviceRemoved) + " phone by ann"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			g := newGroup(t)
			names := map[demes.DeviceID]string{g.ann.ID: "ann", g.laptop.ID: "laptop", g.phone.ID: "phone"}
			c.settle(g)
			_, changes := g.gate()
			var got []string
			for _, change := range changes {
				got = append(got, fmt.Sprintf("%s %s by %s", change.Kind, names[change.Of.Device], names[change.By.Device]))
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestOnlyItsPermitLetsARollbackPassAChange(t *testing.T) {
	g := newGroup(t)
	g.removeBo()
	gate, changes := g.gate()
	p := rollback.Proposal{Undone: changes}
	gate.Agree(p)
	permit, isAllowed := gate.Allows(p, 0)
	if !isAllowed {
		t.Fatal("the gate refuses what the user has agreed to")
	}
	fork, removal := g.fork.Head.Index, g.State.Head.Index
	if limit, err := gate.Limit(fork, permit); limit != fork || err != nil {
		t.Errorf("with the permit, the limit is %d (%v), want the fork at %d", limit, err, fork)
	}
	if limit, err := gate.Limit(fork, rollback.Permit{}); limit != removal || err != nil {
		t.Errorf("without it, the limit is %d (%v), want the removal at %d", limit, err, removal)
	}
}

func TestAnUnreadableStateIsAnError(t *testing.T) {
	g := newGroup(t)
	g.removeBo()
	d, damaged := sessiontest.As(g.Script, g.ann), errors.New("damaged")
	gate := rollback.NewGate(d.Facts, d.Roster, d.Peers, func(uint64) (*ledger.State, error) { return nil, damaged })
	if _, err := gate.ChangesAfter(g.fork.Head.Index); !errors.Is(err, damaged) {
		t.Errorf("ChangesAfter: got %v, want %v", err, damaged)
	}
	if _, err := gate.Limit(g.fork.Head.Index, rollback.Permit{}); !errors.Is(err, damaged) {
		t.Errorf("Limit: got %v, want %v", err, damaged)
	}
}
