package featuretest

import (
	"slices"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

// withoutHost returns a voter and a member without a vote, who are online, and the two other voters, who are not.
func (w *mailWorld) withoutHost() (author, reader *nodetest.Person, away []*nodetest.Person) {
	people := []*nodetest.Person{w.person("Ann"), w.person("Bo"), w.person("Cy"), w.person("Di")}
	w.chat = w.Group("Ducks", people...)
	time.Sleep(25 * time.Minute)
	voters := w.namesOf(people[0], func(m demes.MemberView) bool { return m.Council })
	for _, p := range people {
		switch {
		case !slices.Contains(voters, p.Name):
			reader = p
		case author == nil:
			author = p
		default:
			away = append(away, p)
		}
	}
	w.Settle(w.chat, author.Say(w.chat, "Settled"), people...)
	for _, p := range away {
		p.Kill()
	}
	time.Sleep(time.Minute)
	return author, reader, away
}

func (w *mailWorld) wantReceipt(author, reader *nodetest.Person, message demes.EventID, want demes.ReceiptState) {
	w.t.Helper()
	time.Sleep(5 * time.Second)
	all, err := author.Receipts(ctx, w.chat, message)
	w.must(err)
	if !slices.Contains(all.Receipts, demes.ReceiptView{Account: reader.AccountID.String(), Name: reader.Name, State: want}) {
		w.t.Errorf("%s shows %+v, want %s for %s", author.Name, all.Receipts, want, reader.Name)
	}
}

func wantRun(t *testing.T, runs []demes.ReceiptRun, want demes.ReceiptRun) {
	t.Helper()
	var got demes.ReceiptRun
	for _, run := range runs {
		if run.From <= want.From {
			got = run
		}
	}
	got.From = want.From
	if got != want {
		t.Errorf("the ticks are %+v, want %+v", runs, want)
	}
}

func TestReceiptsNeedNoHost(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		author, reader, away := w.withoutHost()
		settled := w.idOf(w.last(author))
		id := author.Say(w.chat, "Anybody?")
		w.wantReceipt(author, reader, id, demes.ReceiptDelivered)
		w.must(reader.MarkReadThrough(ctx, w.chat, 0, &id))
		w.wantReceipt(author, reader, settled, demes.ReceiptRead)
		reader.Kill()
		author.Stop()
		author.Start()
		w.wantReceipt(author, reader, id, demes.ReceiptRead)
		w.wantReceipt(author, away[0], id, demes.ReceiptWaiting)
		wantRun(t, author.View(w.chat).PendingReceipts[id.Device.String()], demes.ReceiptRun{From: id.Seq, Audience: 3, Delivered: 1, Read: 1})

		away[0].Start()
		w.Settle(w.chat, id, author, away[0])
		w.wantReceipt(author, reader, id, demes.ReceiptRead)
		wantRun(t, author.View(w.chat).Receipts, demes.ReceiptRun{From: 2, Audience: 3, Delivered: 2, Read: 1})

		reader.Start()
		w.Until("the early receipts are pruned", func() bool { return author.View(w.chat).PendingReceipts == nil })
		w.wantReceipt(author, reader, id, demes.ReceiptRead)
	})
}

func TestEarlyReceiptsObeyHidingAndBlocks(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		author, reader, _ := w.withoutHost()
		w.must(reader.SetPrivacy(ctx, demes.PrivacyChange{HideRead: new(true)}))
		id := author.Say(w.chat, "Hidden")
		time.Sleep(5 * time.Second)
		w.must(reader.MarkReadThrough(ctx, w.chat, 0, &id))
		w.wantReceipt(author, reader, id, demes.ReceiptDelivered)
		w.must(reader.SetPrivacy(ctx, demes.PrivacyChange{HideRead: new(false)}))
		w.wantReceipt(author, reader, id, demes.ReceiptDelivered)
		w.blocks(reader, author, true)()
		w.wantReceipt(author, reader, author.Say(w.chat, "Blocked"), demes.ReceiptWaiting)
	})
}

func TestEarlyReceiptsTravelByMail(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		author, reader, away := w.withoutHost()
		away[0].Start()
		w.turnOn(w.Person("Ann"))
		time.Sleep(time.Minute)
		w.Close()
		var id demes.EventID
		w.visit(author, func() { id = author.Say(w.chat, "Anybody?") })
		w.visit(reader)
		w.visit(author, func() { w.wantReceipt(author, reader, id, demes.ReceiptDelivered) })
		w.visit(reader, func() { w.must(reader.MarkReadThrough(ctx, w.chat, 0, &id)) })
		w.visit(author, func() {
			w.wantReceipt(author, reader, id, demes.ReceiptRead)
			if v, _ := author.Chat(ctx, w.chat); v.StatusCause() != demes.StatusPartlyDelivered {
				t.Errorf("the status is %+v, although one member has the message", v.Status)
			}
			if w.last(author).Position != nil {
				t.Error("the message has settled, so it needed no early receipt")
			}
		})
	})
}

func TestLeavingTakesNoTickBack(t *testing.T) {
	alone(t, func(w *importWorld) {
		welcome := w.ann.Say(w.chat, "Welcome")
		w.entersWithHistory()
		file := w.ann.Share(w.chat, demes.NewFile{Name: "oats", Type: "text/plain"}, []byte("oats"))
		wantReceipts(t, w.ann, w.chat, file, "Bo delivered")
		w.must(w.bo.MarkRead(ctx, w.chat, 2))
		wantReceipts(t, w.ann, w.chat, file, "Bo read")
		w.must(w.bo.LeaveChat(ctx, w.chat))
		time.Sleep(5 * time.Minute)
		later := w.ann.Say(w.chat, "Alone")
		wantReceipts(t, w.ann, w.chat, later, "")
		w.guest("Cy", w.ann.Link(w.chat))
		for range 2 {
			wantReceipts(t, w.ann, w.chat, welcome, "Bo read, Cy joined_later")
			wantReceipts(t, w.ann, w.chat, file, "Bo read, Cy joined_later")
			wantRun(t, w.ann.View(w.chat).Receipts, demes.ReceiptRun{From: 2, Audience: 1, Delivered: 1, Read: 1})
			w.ann.Stop()
			w.ann.Start()
		}
	})
}
