package prepared

import (
	"bytes"
	"context"
	"crypto/rand"
	"log/slog"
	"slices"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/mailbox/dispatch"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/wire"
)

var (
	phone, tablet = demes.DeviceID{1}, demes.DeviceID{2}
	ana           = demes.AccountID{1}
)

// fakeNode has one home chat with Ana's two devices, and posts nothing.
type fakeNode struct {
	home Home
	now  demes.Now
	cfg  Config

	revoked int
}

func newFakeNode() *fakeNode {
	n := &fakeNode{home: Home{Others: map[demes.DeviceID]demes.AccountID{phone: ana, tablet: ana}}, now: demes.Now{Wall: 1000 * day}}
	n.cfg = Config{
		Store: journaltest.NewMemoryStore(), Chats: n, IsBlocked: func(demes.AccountID) bool { return false },
		Revoked: func() int { return n.revoked },
		Now:     func() demes.Now { return n.now }, Log: slog.New(slog.DiscardHandler),
	}
	return n
}

func (n *fakeNode) Homes() []Home         { return []Home{n.home} }
func (n *fakeNode) Has(demes.ChatID) bool { return false }
func (n *fakeNode) Prepare(bool) (chat.Founding, error) {
	return chat.Founding{ID: demes.ChatID(demes.Sum([]byte(rand.Text())))}, nil
}
func (n *fakeNode) Ask(*wire.Link) (letter, secrets []byte, err error) {
	return []byte("letter"), []byte(rand.Text()), nil
}
func (n *fakeNode) Mail(context.Context, demes.ChatID, func(*dispatch.Queue)) {}

func (n *fakeNode) open(t *testing.T) (*Stock, *Requests) {
	t.Helper()
	stock, err := OpenStock(n.cfg)
	if err != nil {
		t.Fatal(err)
	}
	requests, err := OpenRequests(n.cfg)
	if err != nil {
		t.Fatal(err)
	}
	return stock, requests
}

// answeredStock returns a full stock, for which a device has answered.
func (n *fakeNode) answeredStock(t *testing.T, d demes.DeviceID) *Stock {
	stock, _ := n.open(t)
	stock.Review(t.Context())
	for _, link := range stock.unansweredBy(d, ana).GetLinks() {
		stock.Step(d, &wire.PreparedJoin{Chat: link.GetChat()})
	}
	return stock
}

func take(t *testing.T, stock *Stock) *Taken {
	t.Helper()
	taken, err := stock.Take(false, []demes.AccountID{ana})
	if err != nil {
		t.Fatal(err)
	}
	return taken
}

func TestAPreparedChatIsTakenOnce(t *testing.T) {
	n := newFakeNode()
	first := take(t, n.answeredStock(t, phone))
	restarted, _ := n.open(t)
	second := take(t, restarted)
	if first == nil || second == nil || first.ID == second.ID || take(t, restarted) != nil {
		t.Fatalf("the stock gives %+v and %+v, or a third private chat", first, second)
	}
	if first.Guests[ana].IsComplete {
		t.Error("the tablet counts as having answered")
	}
}

func TestOnlyDevicesOfTheHomeChatAreAdmitted(t *testing.T) {
	n := newFakeNode()
	stock := n.answeredStock(t, phone)
	delete(n.home.Others, phone)
	if taken := take(t, stock); taken != nil {
		t.Errorf("a removed device's answer counts: %+v", taken)
	}
}

func TestAnAnswerThatIsNoRequestIsIgnored(t *testing.T) {
	stock, _ := newFakeNode().open(t)
	stock.Review(t.Context())
	for _, link := range stock.unansweredBy(phone, ana).GetLinks() {
		stock.Step(phone, &wire.PreparedJoin{Chat: link.GetChat(), Letter: []byte("noise")})
	}
	if taken := take(t, stock); taken != nil {
		t.Errorf("it counts: %+v", taken)
	}
}

func TestAPreparedChatExpiresAfterItsSuccessorIsListed(t *testing.T) {
	n := newFakeNode()
	stock := n.answeredStock(t, phone)
	n.now.Wall += lifetime - day
	stock.Review(t.Context())
	if len(stock.unansweredBy(phone, ana).GetLinks()) != maxListed || take(t, stock) == nil {
		t.Error("there are no successors, or the old chats cannot be used meanwhile")
	}
	n.now.Wall += day
	if take(t, stock) != nil {
		t.Error("an expired chat is used")
	}
}

// list gives requests a list with one chat, and returns that chat's offer.
func list(t *testing.T, n *fakeNode, requests *Requests, id byte) *wire.Link {
	link := &wire.Link{Chat: bytes.Repeat([]byte{id}, 32), Secret: make([]byte, 16), NotAfterMs: n.now.Wall + requestLifetime}
	requests.Step(phone, &wire.Prepared{Links: []*wire.Link{link}})
	requests.Review(t.Context())
	link.Contacts = []*wire.Contact{{Device: phone[:]}}
	return link
}

func TestACopyUsesNoSecretOfTheOriginal(t *testing.T) {
	n := newFakeNode()
	n.answeredStock(t, phone)
	_, requests := n.open(t)
	offer := list(t, n, requests, 1)
	original := requests.KeysFor(offer)
	_, restarted := n.open(t)
	if original == nil || !bytes.Equal(restarted.KeysFor(offer), original) {
		t.Fatal("a restart loses the keys")
	}
	n.cfg.IsCopy = true
	stock, copied := n.open(t)
	if take(t, stock) != nil || copied.KeysFor(offer) != nil {
		t.Error("the copy has a prepared chat, or the original's keys")
	}
	copied.Review(t.Context())
	if again := copied.KeysFor(offer); again == nil || bytes.Equal(again, original) {
		t.Error("the copy does not answer with new keys")
	}
}

func TestRequestsAreBoundedAndNoneIsMadeForABlockedPerson(t *testing.T) {
	n := newFakeNode()
	_, requests := n.open(t)
	oldest := list(t, n, requests, 0)
	for id := range byte(maxPerMaker) {
		list(t, n, requests, id+1)
	}
	if requests.KeysFor(oldest) != nil || len(requests.all) != maxPerMaker {
		t.Errorf("%d requests are kept", len(requests.all))
	}
	requests.cfg.IsBlocked = func(demes.AccountID) bool { return true }
	if requests.KeysFor(list(t, n, requests, 100)) != nil {
		t.Error("a blocked person gets a key package")
	}
}

func TestARevocationErasesThePreparedChats(t *testing.T) {
	n := newFakeNode()
	stock := n.answeredStock(t, phone)
	known := stock.unansweredBy(tablet, ana).GetLinks()
	n.revoked++
	if take(t, stock) != nil {
		t.Error("a chat is used whose secret the revoked device may have")
	}
	stock.Review(t.Context())
	restarted, _ := n.open(t)
	fresh := restarted.unansweredBy(tablet, ana).GetLinks()
	if len(fresh) != len(known) {
		t.Fatalf("%d chats are prepared anew, want %d", len(fresh), len(known))
	}
	for _, link := range known {
		if slices.ContainsFunc(restarted.all, func(c *Chat) bool { return bytes.Equal(c.ID[:], link.GetChat()) }) {
			t.Error("a chat from before the revocation is still stored")
		}
	}
}
