package push

import (
	"crypto/ecdh"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session/sessiontest"
	"github.com/demes-chat/demes/internal/journal"
	"github.com/demes-chat/demes/internal/wire"
)

// scene is a server with an author, and a closed browser that has subscribed.
type scene struct {
	*Pushes
	*testing.T
	wait                  func(ms int64)
	author, reader, other demes.DeviceID
}

func newScene(t *testing.T, edit func(*scene, *wire.PushMemo)) *scene {
	chat := sessiontest.Chat(t, 3)
	d := sessiontest.As(chat, chat.A[0])
	s := &scene{NewPushes(d.Facts, d.Roster, d.Peers, d.Session.Turn), t, d.Wait, chat.A[1].ID, chat.A[2].ID, chat.A[0].ID}
	d.Facts.State().Members[s.reader].Addresses = []string{wire.BrowserAddress}
	memo := &wire.PushMemo{Subscription: wire.Marshal(&wire.Subscription{Endpoint: "https://push.example/"})}
	if edit != nil {
		edit(s, memo)
	}
	s.Step(s.reader, wire.Marshal(memo))
	return s
}

// pass lets time pass, and returns the pushes that the service has accepted meanwhile.
func (s *scene) pass(ms int64) (sent []Wake) {
	for ; ms > 0; ms -= 500 {
		s.wait(500)
		s.Review()
		for _, wake := range s.DrainWakes() {
			s.Finished(wake, Result{IsAccepted: true})
			sent = append(sent, wake)
		}
	}
	return sent
}

func (s *scene) announce(from demes.DeviceID, presence *wire.CallPresence) {
	presence.Message = wire.PutRef(demes.EventID{Device: s.author, Seq: 7})
	s.Ring(from, presence, func(demes.DeviceID) bool { return false })
}

func (s *scene) offerTo(d demes.DeviceID) *wire.ServerOffer {
	offer := &wire.ServerOffer{}
	s.AddToOffer(d, offer)
	return offer
}

func TestANotificationIsUpdatedAtItsRate(t *testing.T) {
	s := newScene(t, nil)
	var sent []Wake
	for second := range uint64(595) {
		s.AddMessage(demes.EventID{Device: s.author, Seq: 1 + second})
		sent = append(sent, s.pass(1_000)...)
	}
	if want := updateBurst + 9; len(sent) != want {
		t.Errorf("ten minutes of messages cause %d pushes, want %d", len(sent), want)
	}
	last := s.pass(5 * updateRefill.Milliseconds())
	if len(last) != 1 || last[0].Notification.Count != 595 || last[0].Notification.Chat == "" {
		t.Errorf("the last pushes are %+v", last)
	}
}

func TestASubscriptionThatAnEarlierServerHasStoredGetsNotifications(t *testing.T) {
	const endpoint = "\x0a\x15https://push.example/"
	for release, subscription := range map[string]string{"0.0.7": endpoint, "0.0.8": endpoint + "\x28\x01"} {
		s := newScene(t, func(_ *scene, memo *wire.PushMemo) { memo.Subscription = nil })
		stored := fmt.Appendf(nil, `{"Subscribers":{%q:{"Subscription":%q,"Held":{},"Owed":{},"AwaitedBy":{}}},"Seen":{}}`,
			s.reader, base64.StdEncoding.EncodeToString([]byte(subscription)))
		s.Restore(journal.Values{valuePushes: stored})
		s.AddMessage(demes.EventID{Device: s.author, Seq: 1})
		sent := s.pass(ackTimeout)
		if len(sent) != 1 || sent[0].Subscription.GetEndpoint() != "https://push.example/" || sent[0].Notification.From != s.author.String() {
			t.Errorf("%s: the pushes are %+v, want one that names the author", release, sent)
		}
	}
}

func TestAVisitRenewsTheAllowanceOfUpdates(t *testing.T) {
	s := newScene(t, nil)
	sent := 0
	for n := range uint64(3 * updateBurst) {
		if n%updateBurst == updateBurst-1 {
			s.RecordOpen(s.reader)
		}
		s.AddMessage(demes.EventID{Device: s.author, Seq: 1 + n})
		sent += len(s.pass(minUpdateInterval))
	}
	if sent != 3*updateBurst {
		t.Errorf("%d pushes, want one for each message", sent)
	}
}

func TestAnExcerptMayPrecedeItsMessage(t *testing.T) {
	chat := sessiontest.Chat(t, 1)
	private, _ := ecdh.P256().GenerateKey(rand.Reader)
	s := newScene(t, nil)
	s.stored.Subscribers[s.reader].ExcerptKey = []byte{1}
	excerpts, _ := wire.SealExcerpts(chat.A[0].Key, [16]byte{}, demes.ChatID{}, 7, wire.Excerpt{}, []*wire.ExcerptKey{{Device: s.reader[:], Key: private.PublicKey().Bytes()}})
	s.Step(s.author, wire.Marshal(&wire.PushMemo{Excerpts: excerpts}))
	s.pass(1_000)
	s.AddMessage(demes.EventID{Device: s.author, Seq: 7})
	if sent := s.pass(ackTimeout); len(sent) != 1 || sent[0].Notification.Excerpt == nil {
		t.Errorf("the pushes are %+v, want one with the preview", sent)
	}
	s.pass(1_000)
	if len(s.excerpts) > 0 {
		t.Error("the server keeps the preview after its push")
	}
}

func TestAMessageDuringAPushGetsTheNext(t *testing.T) {
	s := newScene(t, nil)
	s.AddMessage(demes.EventID{Device: s.author, Seq: 1})
	s.wait(ackTimeout)
	s.Review()
	first := s.DrainWakes()
	s.AddMessage(demes.EventID{Device: s.other, Seq: 1})
	s.Finished(first[0], Result{IsAccepted: true})
	if next := s.pass(minUpdateInterval); len(next) != 1 || next[0].Notification.From != s.other.String() || next[0].Notification.Count != 2 {
		t.Errorf("the next pushes are %+v, want one with both messages", next)
	}
}

func TestACallsNotificationNamesTheCallerAndEnds(t *testing.T) {
	for name, tc := range map[string]struct {
		role    wire.CallPresence_Role
		isOwn   bool
		within  int64
		wantEnd CallEnd
	}{
		"the caller hangs up":     {role: wire.CallPresence_LEFT, within: 500, wantEnd: CallMissed},
		"nobody answers":          {role: wire.CallPresence_IN, within: ringTimeout, wantEnd: CallMissed},
		"another device answers":  {role: wire.CallPresence_IN, isOwn: true, within: 500, wantEnd: CallElsewhere},
		"another device declines": {role: wire.CallPresence_DECLINED, isOwn: true, within: 500, wantEnd: CallElsewhere},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t, nil)
			s.AddMessage(demes.EventID{Device: s.author, Seq: 7})
			s.announce(s.author, &wire.CallPresence{Role: wire.CallPresence_IN})
			if first := s.pass(10_000); len(first) != 1 || !first[0].Notification.Rings() || first[0].Notification.From != s.author.String() {
				t.Fatalf("the pushes are %+v, want one that rings", first)
			}
			from := s.author
			if tc.isOwn {
				members := s.facts.State().Members
				from, members[s.other].Account = s.other, members[s.reader].Account
			}
			s.announce(from, &wire.CallPresence{Role: tc.role})
			if end := s.pass(tc.within); len(end) != 1 || end[0].Notification.CallEnd != tc.wantEnd {
				t.Errorf("the pushes are %+v, want the end %q", end, tc.wantEnd)
			}
			if later := s.pass(inviteInterval); len(later) > 0 {
				t.Errorf("the call is pushed again: %+v", later)
			}
		})
	}
}

func TestACallerHearsThatItRingsAlsoIfMutedOrBlocked(t *testing.T) {
	for name, edit := range map[string]func(*scene, *wire.PushMemo){
		"wanted":  nil,
		"muted":   func(_ *scene, memo *wire.PushMemo) { memo.Limited = true },
		"blocked": func(s *scene, memo *wire.PushMemo) { memo.Blocked = [][]byte{s.author[:]} },
	} {
		for _, isAccepted := range []bool{true, false} {
			s := newScene(t, edit)
			s.test(s.reader)
			s.Finished(s.DrainWakes()[0], Result{IsAccepted: isAccepted})
			s.announce(s.author, &wire.CallPresence{Role: wire.CallPresence_IN})
			wake := s.DrainWakes()[0]
			if wake.IsDecoy != (edit != nil) || s.offerTo(s.author).GetRinging() != nil {
				t.Errorf("%s: the push is %+v, and the offer %v", name, wake, s.offerTo(s.author))
			}
			s.Finished(wake, Result{IsAccepted: isAccepted || wake.IsDecoy})
			if rings := s.offerTo(s.author).GetRinging().GetSeq() == 7; rings != isAccepted {
				t.Errorf("%s: it rings: %v, and the service accepts: %v", name, rings, isAccepted)
			}
			if later := s.pass(ringTimeout); wake.IsDecoy && len(later) > 0 {
				t.Errorf("%s: the end is pushed: %+v", name, later)
			}
		}
	}
}

func TestAnAuthorSealsOnlyForSignedKeysOfMembers(t *testing.T) {
	chat := sessiontest.Chat(t, 3)
	d := sessiontest.As(chat, chat.A[0])
	private, _ := ecdh.P256().GenerateKey(rand.Reader)
	point, until := private.PublicKey().Bytes(), d.Facts.Now().Wall+1_000
	valid, removed := wire.SignExcerptKey(chat.A[1].Key, point, until), wire.SignExcerptKey(chat.A[2].Key, point, until)
	forged := wire.SignExcerptKey(chat.A[2].Key, point, until)
	forged.Device = valid.Device
	extended := wire.SignExcerptKey(chat.A[1].Key, point, 1)
	extended.NotAfterMs = until
	expired := wire.SignExcerptKey(chat.A[1].Key, point, until-1_000)
	d.Facts.State().Members[chat.A[2].ID].Leaving = true

	n, box := NewMemos(d.Facts, d.Roster, d.Peers, d.Session.Turn, nil, nil), &pushBox{}
	n.setExcerptKeys(box, []*wire.ExcerptKey{forged, extended, expired, removed, valid})
	if got := n.readersAt(box); len(got) != 1 || string(got[0].GetSignature()) != string(valid.GetSignature()) {
		t.Errorf("the readers are %v, want only the valid one", got)
	}
}

// withSibling makes other a second device of the reader's person.
func (s *scene) withSibling() *scene {
	members := s.facts.State().Members
	members[s.other].Account = members[s.reader].Account
	return s
}

func (s *scene) post(from demes.DeviceID, memo *wire.PushMemo) { s.Step(from, wire.Marshal(memo)) }

func (s *scene) wantCount(why string, seq uint64, want int) {
	s.Helper()
	s.AddMessage(demes.EventID{Device: s.author, Seq: seq})
	got := 0
	for _, wake := range s.pass(2 * minUpdateInterval) {
		got = wake.Notification.Count
	}
	if got != want {
		s.Errorf("%s: the notification counts %d, want %d", why, got, want)
	}
}

func TestOnlyAPersonsOwnDevicesSilenceTheirBrowser(t *testing.T) {
	for name, silence := range map[string]func(*scene) *wire.PushMemo{
		"a mute": func(*scene) *wire.PushMemo {
			return &wire.PushMemo{Mute: &wire.PushMemo_Mute{UntilMs: Forever, Stamp: Forever}}
		},
		"a read mark": func(s *scene) *wire.PushMemo {
			return &wire.PushMemo{Read: []*wire.Mark{{Device: s.author[:], Seq: Forever}}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t, nil)
			s.post(s.other, silence(s))
			s.wantCount("by another person", 1, 1)

			s = newScene(t, nil).withSibling()
			s.post(s.other, silence(s))
			s.Review()
			stored, _ := json.Marshal(s.stored)
			clear(s.stored.People)
			s.Restore(journal.Values{valuePushes: stored})
			s.wantCount("by another device, before a restart", 1, 0)
			s.facts.State().Members[s.other].Leaving = true
			s.wantCount("by a device that is being removed", 2, 1)
		})
	}
}

func TestAnOlderChoiceDoesNotEndAMute(t *testing.T) {
	s := newScene(t, nil).withSibling()
	s.post(s.other, &wire.PushMemo{Mute: &wire.PushMemo_Mute{UntilMs: Forever, Stamp: 2}})
	s.wait(1_000)
	s.post(s.reader, &wire.PushMemo{Subscription: s.stored.Subscribers[s.reader].Subscription, Mute: &wire.PushMemo_Mute{Stamp: 1}})
	s.wantCount("a message", 1, 0)
	s.announce(s.author, &wire.CallPresence{Role: wire.CallPresence_IN})
	if wakes := s.DrainWakes(); len(wakes) != 1 || !wakes[0].IsDecoy {
		t.Errorf("a call causes %+v, want a decoy", wakes)
	}
}

func TestOnlyWhoMayDeleteAMessageTakesItOutOfTheCount(t *testing.T) {
	s := newScene(t, nil)
	s.wantCount("at first", 1, 1)
	deletion := &wire.PushMemo{Deleted: []*wire.EventRef{wire.PutRef(demes.EventID{Device: s.author, Seq: 1})}}
	deletion.Subscription = s.stored.Subscribers[s.reader].Subscription
	s.post(s.reader, deletion)
	s.wantCount("after a plain member's note", 2, 2)
	s.post(s.author, deletion)
	s.post(s.author, deletion)
	s.wantCount("after the author's, twice", 3, 2)
}

func TestAServerRemembersABoundedNumberOfMessages(t *testing.T) {
	s := newScene(t, nil)
	for seq := range uint64(maxCounted + 50) {
		s.AddMessage(demes.EventID{Device: s.author, Seq: 1 + seq})
	}
	s.wantCount("after a flood", 2*maxCounted, maxCounted)
	s.post(s.reader, &wire.PushMemo{Subscription: s.stored.Subscribers[s.reader].Subscription, Held: []*wire.Mark{{Device: s.author[:], Seq: 2 * maxCounted}}})
	s.Review()
	if len(s.stored.Counted) > 0 {
		t.Error("the server remembers messages that every browser holds")
	}
}

func TestWebKitGetsNoPushWhileItCannotCloseTheLast(t *testing.T) {
	s := newScene(t, func(_ *scene, memo *wire.PushMemo) {
		memo.Subscription = wire.Marshal(&wire.Subscription{Endpoint: "https://web.push.apple.com/token"})
	})
	var seconds []uint64
	for second := range uint64(100) {
		s.AddMessage(demes.EventID{Device: s.author, Seq: 10 + second})
		if len(s.pass(1_000)) > 0 {
			seconds = append(seconds, second)
		}
	}
	if len(seconds) != 4 || seconds[1]-seconds[0] != 31 || seconds[3]-seconds[2] != 31 {
		t.Errorf("there are pushes after %v s, want one in 31 s", seconds)
	}
	s.pass(appleInterval * 2)
	s.announce(s.author, &wire.CallPresence{Role: wire.CallPresence_IN})
	rings := s.pass(1_000)
	s.announce(s.author, &wire.CallPresence{Role: wire.CallPresence_LEFT})
	if early, late := s.pass(29_000), s.pass(2_000); len(rings) != 1 || len(early) != 0 || len(late) != 1 {
		t.Errorf("a short call has %d pushes at once, %d within 30 s, and %d after that", len(rings), len(early), len(late))
	}
}
