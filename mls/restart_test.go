package mls

import (
	"testing"

	"github.com/demes-chat/demes/internal/longtest"
)

func TestAGroupRestartsFromItsPublicState(t *testing.T) {
	longtest.Only(t)
	eachSuite(t, func(t *testing.T, s Suite) {
		w := crowd(t, s, 3)
		before, old := w.observe(), w.members
		first, place := w.newMember(old[0].name), old[0].group.Self()
		group, commit, err := before.Restart(ExternalJoin{Profile: first.profile(), Replace: &place}, w.policy())
		check(t, err)
		first.group, w.members = group, []*member{first}
		first.save()

		o, seen := w.watch(before, commit)
		if !seen.External || seen.Committer != group.Self() || len(seen.Removed) != 1 || o.Epoch() != before.Epoch()+1 {
			t.Fatalf("the restart is observed as %+v, in epoch %d", seen, o.Epoch())
		}
		secret := must[[]byte](t)(group.Send([]byte("under new keys"), Envelope{}))
		first.save()
		for _, m := range old {
			state := m.state()
			if r, err := m.group.Receive(commit, w.now); err == nil && m != old[0] {
				t.Errorf("%s processes the restart with the old secrets: %+v", m.name, r)
			}
			if _, err := m.group.Receive(secret, w.now); err == nil || m.state() != state {
				t.Errorf("%s opens a message of the new epoch, or its state has changed: %v", m.name, err)
			}
		}

		for _, m := range old[1:] {
			place := m.group.Self()
			o, _ = w.watch(o, w.externalJoin(w.newMember(m.name), ExternalJoin{Replace: &place}))
		}
		leaves := 0
		o.Members(func(LeafIndex, *LeafNode) bool { leaves++; return true })
		if leaves != len(old) {
			t.Errorf("%d leaves after all have joined again, want %d", leaves, len(old))
		}
		w.talk()
	})
}

func TestARestartRefusesALeafOfAnotherSuite(t *testing.T) {
	w := crowd(t, X25519, 2)
	if _, _, err := w.observe().Restart(ExternalJoin{Profile: newWorld(t, P256).newMember("other").profile()}, w.policy()); err == nil {
		t.Error("the group restarts")
	}
}
