package memberlog_test

import (
	"maps"
	"math"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature/memberlog"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/wire"
)

var add, remove = ledgertest.Add, ledgertest.Remove

// told replays a script, and returns the changes from an entry on. After each entry the snapshot has to be
// that of the ledger's state, and its undo has to lead back.
func told(t *testing.T, s *ledgertest.Script, from int) (out []string) {
	t.Helper()
	state, now := ledger.New(s.Chat), &memberlog.Snapshot{}
	for i, entry := range s.Log {
		_, void := state.Apply(entry)
		before := now.Clone()
		changes, undo := now.Apply(&journal.Entry{Index: state.Head.Index, LogMs: state.LogMs, Void: void, Event: entry.Event}, state.Position)
		if want := memberlog.Of(state); !maps.Equal(now.Devices, want.Devices) || now.Rules != want.Rules {
			t.Fatalf("after entry %d the snapshot is %+v, and the state has %+v", i+1, now, want)
		}
		back := now.Clone()
		if undo != nil {
			back.Undo(undo)
		}
		if !maps.Equal(back.Devices, before.Devices) || back.Rules != before.Rules {
			t.Fatalf("entry %d is undone to %+v, want %+v", i+1, back, before)
		}
		for _, change := range changes {
			if i >= from {
				out = append(out, change.Sentence())
			}
		}
	}
	return out
}

func TestWhatEntriesChange(t *testing.T) {
	type script = ledgertest.Script
	type author = ledgertest.Author
	leaves := func(s *script, who *author) { s.ApplyEvent(who, demes.KindLeave, nil, "") }
	renames := func(s *script, who *author, name string) {
		s.ApplyEvent(who, demes.KindProfile, wire.Marshal(&wire.Profile{Name: name}), "")
	}
	second := func(s *script, of *author) *author {
		device := of.Device(70)
		device.Name = of.Name
		s.Commits(s.A[0], "", add(s.Request(device, nil)))
		return device
	}
	// late has a commit settle after another one has taken its epoch.
	late := func(s *script, by, removed *author) {
		s.ApplyEvent(by, demes.KindCommit, wire.Marshal(&wire.Commit{Epoch: s.State.Epoch - 1, Changes: []*wire.Change{remove(removed)}}), ledger.VoidEpoch)
	}
	for name, c := range map[string]struct {
		play func(s *script, ann, bo, cy *author)
		want []string
	}{
		"a removal": {func(s *script, ann, bo, _ *author) { s.Commits(ann, "", remove(bo)) }, []string{"Ann removed Bo"}},
		"leaving, and the commit that follows": {func(s *script, _, bo, cy *author) {
			leaves(s, bo)
			s.Commits(cy, "", remove(bo))
		}, []string{"Bo left"}},
		"a person with two devices is removed once": {func(s *script, ann, bo, _ *author) {
			s.Commits(ann, "", remove(second(s, bo)), remove(bo))
		}, []string{"Bo added a device", "Ann removed Bo"}},
		"a person with two devices leaves once": {func(s *script, _, bo, _ *author) {
			others := &wire.Commit{Epoch: math.MaxUint64, Changes: []*wire.Change{remove(second(s, bo))}}
			s.ApplyEvent(bo, demes.KindCommit, wire.Marshal(others), ledger.VoidEpoch)
			leaves(s, bo)
		}, []string{"Bo added a device", "Bo left"}},
		"an own device is removed": {func(s *script, _, bo, _ *author) {
			s.Commits(bo, "", remove(second(s, bo)))
		}, []string{"Bo added a device", "A device of Bo is no longer in the chat"}},
		"a device is replaced": {func(s *script, ann, bo, _ *author) {
			fresh := bo.Device(70)
			fresh.Name = "Bo"
			s.Commits(ann, "", add(s.RequestWith(fresh, nil, func(b *wire.JoinBody) { b.Replaces = bo.ID[:] })))
		}, []string{"Bo added a device", "A device of Bo is no longer in the chat"}},
		"a late commit silences": {func(s *script, ann, bo, cy *author) {
			s.Commits(cy, "")
			late(s, ann, bo)
			s.Commits(cy, "", remove(bo))
		}, []string{"Ann removed Bo"}},
		"void entries": {func(s *script, ann, bo, cy *author) {
			s.Commits(cy, "")
			late(s, cy, bo)
			s.Commits(cy, ledger.VoidRight, remove(bo))
			s.GivesRole(bo, cy, demes.RoleAdmin, ledger.VoidRight)
			s.ApplyEvent(bo, demes.KindSettings, wire.Marshal(&wire.Settings{DisappearAfterMs: 1_000}), ledger.VoidRight)
		}, nil},
		"a fork silences": {func(s *script, _, bo, _ *author) {
			s.SendMessage(bo, "one", "")
			bo.Prev = demes.Hash{1}
			s.SendMessage(bo, "two", ledger.VoidFork)
		}, []string{"Bo was removed"}},
		"roles, and the founder's heir": {func(s *script, ann, bo, cy *author) {
			s.GivesRole(ann, cy, demes.RoleAdmin, "")
			s.GivesRole(ann, cy, demes.RoleAdmin, "")
			leaves(s, ann)
			s.Commits(bo, "", remove(ann))
		}, []string{"Ann made Cy an admin", "Ann left", "Cy is now the founder"}},
		"a new name, on two devices": {func(s *script, _, bo, _ *author) {
			laptop := second(s, bo)
			renames(s, bo, "Bo") // as with new addresses
			renames(s, bo, "Bob")
			renames(s, laptop, "Bob")
		}, []string{"Bo added a device", "Bo is now called Bob"}},
		"the timer, and the copies": {func(s *script, ann, _, _ *author) {
			for _, to := range []*wire.Settings{{DisappearAfterMs: 7_200_000}, {DisappearAfterMs: 7_200_000, Copies: 5}, {}} {
				s.ApplyEvent(ann, demes.KindSettings, wire.Marshal(to), "")
			}
		}, []string{
			"Ann set messages to disappear after 2 hours", "Ann set the number of copies of large files to 5",
			"Ann turned off disappearing messages", "Ann set the number of copies of large files to 3",
		}},
		"who may invite comes after the timer, whose id exports carry": {func(s *script, ann, _, _ *author) {
			for _, to := range []*wire.Settings{{AdminsInvite: true, DisappearAfterMs: 7_200_000}, {DisappearAfterMs: 7_200_000}} {
				s.ApplyEvent(ann, demes.KindSettings, wire.Marshal(to), "")
			}
		}, []string{"Ann set messages to disappear after 2 hours", "Ann let only admins invite people", "Ann let everyone invite people"}},
		"naming the default number of copies": {func(s *script, ann, _, _ *author) {
			s.ApplyEvent(ann, demes.KindSettings, wire.Marshal(&wire.Settings{Copies: 3}), "")
		}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			s := ledgertest.NewScript(t, 2)
			s.A[1].Name, s.A[2].Name = "Bo", "Cy"
			renames(s, s.A[0], "Ann")
			s.Joins(s.A[1], s.A[2])
			s.Starts()
			from := len(s.Log)
			c.play(s, s.A[0], s.A[1], s.A[2])
			if got := told(t, s, from); !slices.Equal(got, c.want) {
				t.Errorf("the changes are %q, want %q", got, c.want)
			}
		})
	}
}
