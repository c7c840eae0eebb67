package push

import (
	"crypto/ecdh"
	"crypto/ed25519"
	"crypto/rand"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

func TestWhichMentionsWakeABrowser(t *testing.T) {
	named := func(s *scene) *wire.PushMemo {
		account := s.facts.State().AccountOf(s.reader)
		return &wire.PushMemo{Message: 1, Mentions: []*wire.PushMemo_Mention{{Seq: 1, Accounts: [][]byte{account[:]}}}}
	}
	toAll := func() *wire.PushMemo {
		return &wire.PushMemo{Message: 1, Mentions: []*wire.PushMemo_Mention{{Seq: 1, All: true}}}
	}
	for name, c := range map[string]struct {
		story func(s *scene)
		want  int
	}{
		"a mention":          {func(s *scene) { s.post(s.author, named(s)) }, 1},
		"no mention":         {func(s *scene) { s.post(s.author, &wire.PushMemo{Message: 1}) }, 0},
		"the founder's @all": {func(s *scene) { s.post(s.other, toAll()) }, 1},
		"a member's @all":    {func(s *scene) { s.post(s.author, toAll()) }, 0},
		"a repeated memo": {func(s *scene) {
			s.post(s.author, named(s))
			s.pass(2 * minUpdateInterval)
			s.post(s.author, named(s))
		}, 0},
		"one that further messages follow": {func(s *scene) {
			s.post(s.author, named(s))
			s.post(s.author, &wire.PushMemo{Message: 2})
		}, 1},
		"one that the browser has": {func(s *scene) {
			s.post(s.author, named(s))
			s.post(s.reader, &wire.PushMemo{Subscription: s.stored.Subscribers[s.reader].Subscription, Held: []*wire.Mark{{Device: s.author[:], Seq: 1}}})
		}, 0},
		"a deleted one": {func(s *scene) {
			s.post(s.author, named(s))
			s.post(s.author, &wire.PushMemo{Deleted: []*wire.EventRef{wire.PutRef(demes.EventID{Device: s.author, Seq: 1})}})
		}, 0},
		"one by a blocked person": {func(s *scene) {
			s.post(s.reader, &wire.PushMemo{Subscription: s.stored.Subscribers[s.reader].Subscription, Blocked: [][]byte{s.author[:]}})
			s.post(s.author, named(s))
		}, 0},
		"one during a mute": {func(s *scene) {
			mute := &wire.PushMemo_Mute{UntilMs: Forever, Stamp: 2, OnlyMentions: true}
			s.post(s.reader, &wire.PushMemo{Subscription: s.stored.Subscribers[s.reader].Subscription, Mute: mute})
			s.post(s.author, named(s))
		}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t, func(_ *scene, memo *wire.PushMemo) { memo.Mute = &wire.PushMemo_Mute{Stamp: 1, OnlyMentions: true} })
			c.story(s)
			sent := s.pass(4 * minUpdateInterval)
			if len(sent) != c.want || c.want > 0 && sent[0].Notification.Count != 1 {
				t.Errorf("the pushes are %+v, want %d that count one message", sent, c.want)
			}
		})
	}
}

func TestAHundredReadersGetAnExcerptFromOneNote(t *testing.T) {
	const readers, noteSize = 100, 40 << 10
	s := newScene(t, func(_ *scene, memo *wire.PushMemo) { memo.Subscription = nil })
	private, _ := ecdh.P256().GenerateKey(rand.Reader)
	subscription := wire.Marshal(&wire.Subscription{Endpoint: "https://push.example/"})
	for range readers {
		public, key, _ := ed25519.GenerateKey(rand.Reader)
		d := wire.Device(public)
		s.facts.State().Members[d] = &ledger.Member{Account: demes.AccountID(d), Addresses: []string{wire.BrowserAddress}}
		signed := wire.SignExcerptKey(key, private.PublicKey().Bytes(), s.facts.Now().Wall+wire.ExcerptKeyTTL)
		s.post(d, &wire.PushMemo{Subscription: subscription, ExcerptKey: signed})
	}
	_, author, _ := ed25519.GenerateKey(rand.Reader)
	sealed, err := wire.SealExcerpts(author, [16]byte{}, s.facts.ChatID(), 1, wire.Excerpt{Text: "Hi"}, s.offerTo(s.author).GetExcerptKeys())
	memo := &wire.PushMemo{Message: 1, Excerpts: sealed}
	if size := len(wire.Marshal(memo)); err != nil || size > noteSize/2 {
		t.Fatalf("the memo has %d bytes: %v", size, err)
	}
	s.post(s.author, memo)
	got := 0
	for _, wake := range s.pass(ackTimeout) {
		if wake.Notification.Excerpt != nil {
			got++
		}
	}
	if got != readers {
		t.Errorf("%d pushes have an excerpt, want %d", got, readers)
	}
}
