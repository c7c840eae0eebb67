package chat

import (
	"math"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/wire"
)

// unaccepted is the consent of a user to whom every chat is a request.
type unaccepted struct{}

func (unaccepted) IsBlocked(demes.AccountID) bool   { return false }
func (unaccepted) BlockedAs(demes.AccountID) string { return "" }
func (unaccepted) IsRequest(demes.ChatID) bool      { return true }
func (unaccepted) HidesRead() bool                  { return false }
func (unaccepted) Unseen() uint64                   { return 0 }

func TestDirectReceiptsSkipKeepersAndRequests(t *testing.T) {
	for _, consent := range []session.Consent{nil, unaccepted{}} {
		r := newRoom(t, 2)
		host, reader := r.host(), r.backup()
		keeper := r.keeper()
		_, err := host.chat.At(r.clock()).outbox.SendText("hello", nil, "")
		r.done(host, err)
		r.run(5_000)
		reader.chat.facts.Config().Consent = consent
		reader.chat.owner.SetMode(demes.ModeProvisional)
		reader.chat.receipts.Reporter().Send()
		told := map[demes.DeviceID]bool{}
		for _, f := range reader.chat.owner.DrainOutput().Frames {
			told[f.To] = told[f.To] || f.Frame.GetAppended().GetReceipts() != nil
		}
		if told[keeper.ID] || !reader.chat.peers.IsConnected(keeper.ID) {
			t.Error("the keeper gets receipts, or is not connected")
		}
		if told[host.ID] != (consent == nil) {
			t.Errorf("with the consent %T, the author gets receipts: %v", consent, told[host.ID])
		}
	}
}

func TestAnEarlyReceiptCoversNoFutureMessage(t *testing.T) {
	r := newRoom(t, 2)
	author, reader := r.host().chat, r.backup()
	self := author.facts.Self()
	everything := &wire.EarlyReceipt{Author: self[:], Seqs: &wire.Positions{From: 1, To: math.MaxUint32}, Read: math.MaxUint64}
	author.receipts.Collector().Record(reader.ID, []*wire.EarlyReceipt{{}, {Author: self[:]}, everything})
	last, _ := author.facts.Pending().End(author.facts.State(), self)
	for seq, want := range map[uint64]demes.ReceiptState{last: demes.ReceiptRead, last + 1: demes.ReceiptWaiting} {
		if got := author.receipts.PendingAudience(self)[0].StateAt(seq); got != want {
			t.Errorf("event %d of %d is %s, want %s", seq, last, got, want)
		}
	}
}
