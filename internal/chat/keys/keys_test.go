package keys_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/keys"
	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

// follow returns the keys of a device, which move on with each commit that settles.
func follow(d *sessiontest.Device) *keys.Keys {
	k := d.Keys()
	d.Settled = func(entry *journal.Entry) {
		if e := entry.Event; e != nil && e.Kind == demes.KindCommit && entry.Void == "" {
			k.CommitSettled(e)
		}
	}
	return k
}

func seal(t *testing.T, k *keys.Keys, text string) []byte {
	t.Helper()
	sealed, err := k.SealContent([]byte(text), demes.Hash{})
	if err != nil {
		t.Fatal(err)
	}
	return sealed
}

// open returns what a message of an epoch says; empty if it does not open.
func open(k *keys.Keys, sealed []byte, epoch uint64) string {
	opened, known, err := k.OpenContent(sealed, epoch)
	if !known || err != nil {
		return ""
	}
	return string(opened.Data)
}

func TestMessageKeyIsGoneFromTheDiskOnceUsed(t *testing.T) {
	s := sessiontest.Chat(t, 2)
	sender, d := sessiontest.As(s, s.A[0]).Keys(), sessiontest.As(s, s.A[1])
	k, first, second := d.Keys(), seal(t, sender, "first"), seal(t, sender, "second")
	if got := open(k, first, s.State.Epoch); got != "first" {
		t.Fatalf("got %q, want the first message", got)
	}
	k.Save()

	restarted := d.NewKeys()
	restarted.Load(d.Saved())
	if a, b := open(restarted, first, s.State.Epoch), open(restarted, second, s.State.Epoch); a != "" || b != "second" {
		t.Errorf("after a restart: got %q and %q, want only the unread message", a, b)
	}
}

func TestTheAuthorOfACommitMayStillWriteInTheEpochThatItEnds(t *testing.T) {
	s := sessiontest.Chat(t, 2)
	author, d := sessiontest.As(s, s.A[0]).Keys(), sessiontest.As(s, s.A[1])
	k, epoch := follow(d), s.State.Epoch
	late := seal(t, author, "while my commit waits")
	s.Joins(s.A[2])
	d.CatchUp()
	d.Wait(keys.PastKeysTTL)
	k.Prune()
	if open(k, late, epoch) == "" {
		t.Error("the message does not open")
	}
}

func TestKeysOfAnEndedEpochLastUntilEveryMemberHasPassedIt(t *testing.T) {
	for name, c := range map[string]struct {
		have  func(s *ledgertest.Script, before demes.Head) *wire.Have
		lasts int64
	}{
		"the member is silent": {func(*ledgertest.Script, demes.Head) *wire.Have { return nil }, keys.MaxPastAge},
		"it is behind": {func(_ *ledgertest.Script, before demes.Head) *wire.Have {
			return &wire.Have{Head: wire.PutHead(before)}
		}, keys.MaxPastAge},
		"its last event is missing": {func(s *ledgertest.Script, _ demes.Head) *wire.Have {
			return &wire.Have{Head: wire.PutHead(s.State.Head), Marks: []*wire.Mark{{Device: s.A[2].ID[:], Seq: 99}}}
		}, keys.MaxPastAge},
		"it has passed": {func(s *ledgertest.Script, _ demes.Head) *wire.Have {
			return &wire.Have{Head: wire.PutHead(s.State.Head)}
		}, keys.PastKeysTTL},
	} {
		t.Run(name, func(t *testing.T) {
			s := sessiontest.Chat(t, 3)
			sender, d := sessiontest.As(s, s.A[2]).Keys(), sessiontest.As(s, s.A[1])
			k, epoch, before := follow(d), s.State.Epoch, s.State.Head
			late, tooLate := seal(t, sender, "late"), seal(t, sender, "too late")
			s.Joins(s.A[3])
			d.CatchUp()
			k.RecordHave(s.A[0].ID, &wire.Have{Head: wire.PutHead(s.State.Head)})
			k.RecordHave(s.A[2].ID, c.have(s, before))
			k.Save()
			k = d.NewKeys()
			k.Load(d.Saved())

			d.Wait(c.lasts - 1)
			k.Prune()
			if open(k, late, epoch) != "late" {
				t.Error("a late message does not open in time")
			}
			d.Wait(1)
			k.Prune()
			if open(k, tooLate, epoch) != "" {
				t.Error("a late message opens after that time")
			}
		})
	}
}

func TestNothingIsSealedForADeviceThatIsBeingRemoved(t *testing.T) {
	s := sessiontest.Chat(t, 3)
	d := sessiontest.As(s, s.A[1])
	k, removed := d.Keys(), sessiontest.As(s, s.A[2]).Keys()
	before := seal(t, k, "before")
	removal, _, err := s.SignPlan(s.PlanCommit(s.A[0], ledgertest.Remove(s.A[2])))
	if err != nil {
		t.Fatal(err)
	}
	d.Hold(removal)
	after := seal(t, k, "after")

	if a, b := open(removed, before, s.State.Epoch), open(removed, after, s.State.Epoch); a != "before" || b != "" {
		t.Errorf("the removed device reads %q and %q, want only what was sealed before its removal was pending", a, b)
	}
}

func TestLostKeysComeBackByAnExternalCommit(t *testing.T) {
	s := sessiontest.Chat(t, 2)
	ann, bo := sessiontest.As(s, s.A[0]), sessiontest.As(s, s.A[1])
	helper, lost := follow(ann), follow(bo)
	ann.Connect(s.A[1])
	bo.Connect(s.A[0])
	lost.Abandon()

	lost.RequestRejoin()
	if err := helper.StepKeysAsk(bo.Self(), bo.OneSentTo(s.A[0]).GetKeysAsk()); err != nil {
		t.Fatal(err)
	}
	if err := lost.StepKeysInfo(ann.Self(), ann.OneSentTo(s.A[1]).GetKeysInfo()); err != nil {
		t.Fatal(err)
	}
	rejoin := bo.OneSentTo(s.A[0]).GetRejoin()
	if !lost.NeedsKeys() {
		t.Fatal("the new keys are used before their commit has settled")
	}
	s.ApplyEvent(s.A[0], demes.KindCommit, wire.Marshal(&wire.Commit{Epoch: rejoin.GetEpoch(), Mls: rejoin.GetMls()}), "")
	ann.CatchUp()
	bo.CatchUp()
	if got := open(lost, seal(t, helper, "welcome back"), s.State.Epoch); got != "welcome back" {
		t.Errorf("after the rejoin: got %q, want the helper's message", got)
	}
}

func TestGroupInfoFromBeforeARemovalIsRefused(t *testing.T) {
	s := sessiontest.Chat(t, 3)
	old, err := s.Groups[s.A[0].ID].GroupInfo(false)
	if err != nil {
		t.Fatal(err)
	}
	s.Commits(s.A[0], "", ledgertest.Remove(s.A[2]))
	lost := sessiontest.As(s, s.A[1]).NewKeys()

	if err := lost.StepKeysInfo(s.A[0].ID, &wire.KeysInfo{Epoch: s.State.Epoch, GroupInfo: old}); !errors.Is(err, wire.ErrInvalid) {
		t.Errorf("got %v, want %v", err, wire.ErrInvalid)
	}
}

// After a rollback, the keys of a lower epoch can be retained later than those of a higher one.
func TestRetainedKeysExpireInTimeAfterARestartWhateverTheirEpochs(t *testing.T) {
	s := sessiontest.Chat(t, 2)
	d := sessiontest.As(s, s.A[1])
	k, lower := follow(d), s.State.Epoch
	s.Joins(s.A[2])
	s.Commits(s.A[0], "")
	d.CatchUp()
	k.Reached(s.A[2].ID, s.State.Epoch)
	k.Save()
	saved, first := d.Saved(), k.PruneAt()
	saved.Values[storekey.StoredChat(fmt.Sprintf("past.%d-0", lower))] = journal.Number(uint64(first + 3_600_000))

	restarted := d.NewKeys()
	restarted.Load(saved)
	if got := restarted.PruneAt(); got != first {
		t.Errorf("the first keys are deleted %d ms late", got-first)
	}
}
