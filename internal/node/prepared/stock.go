package prepared

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat"
	"github.com/demes-chat/demes/internal/chat/mailbox/dispatch"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/wire"
)

var valueStock = storekey.NewProfile("prepared chats", storekey.OfDevice, storekey.DeletedOnRestore)

const listTopic = "prepared"

// wanted says how many chats a device keeps ready, by whether they are groups. The title in a found event never
// changes, and decides on the members' rights.
var wanted = []struct {
	isGroup bool
	count   int
}{{false, 2}, {true, 1}}

// Chat is a prepared chat. It is stored as JSON under its field names.
type Chat struct {
	chat.Founding
	IsGroup  bool
	MadeAt   int64                     // Unix ms
	Seed     []byte                    // of its invites' secrets
	Requests map[demes.DeviceID][]byte // letters; an empty one is an answer too
	Revoked  int                       `json:",omitempty"` // Config.Revoked when it was made
}

// secretFor returns the secret of a person's invite.
func (c *Chat) secretFor(account demes.AccountID) []byte {
	mac := hmac.New(sha256.New, c.Seed)
	mac.Write(account[:])
	return mac.Sum(nil)[:16]
}

// Guest is what a prepared chat has of one person.
type Guest struct {
	Secret     []byte   // of the invite that the requests use
	Requests   [][]byte // letters
	IsComplete bool     // each of the person's devices has answered
}

// Taken is a prepared chat that has left the stock.
type Taken struct {
	chat.Founding
	Guests map[demes.AccountID]Guest // those who have answered
}

// Stock holds this device's prepared chats. It is safe for concurrent use.
type Stock struct {
	cfg Config

	mu  sync.Mutex
	all []*Chat // oldest first

	listed map[demes.DeviceID]listing // only Review uses it
}

// listing identifies the list that is queued for a device.
type listing struct {
	home    demes.ChatID
	version demes.Hash // zero: none is
}

// OpenStock loads the prepared chats. A copied profile deletes them, because the original may have used them.
func OpenStock(cfg Config) (*Stock, error) {
	s := &Stock{cfg: cfg, all: load[*Chat](cfg, valueStock), listed: map[demes.DeviceID]listing{}}
	if cfg.IsCopy && len(s.all) > 0 {
		return s, s.replace(nil)
	}
	return s, nil
}

// replace persists other chats, and wipes the secrets of those that are missing. s.mu must be held.
func (s *Stock) replace(next []*Chat) error {
	hasLost := slices.ContainsFunc(s.all, func(old *Chat) bool { return !slices.Contains(next, old) })
	if err := save(s.cfg, valueStock, next, hasLost); err != nil {
		return fmt.Errorf("store the prepared chats: %w", err)
	}
	s.all = next
	return nil
}

// age returns how old a chat is, in ms. One from the future counts as expired. So does one from before a
// revocation, because the revoked device may have its secrets.
func (s *Stock) age(c *Chat) int64 {
	if age := s.cfg.Now().Wall - c.MadeAt; age > -day && c.Revoked == s.cfg.Revoked() {
		return age
	}
	return lifetime
}

func (s *Stock) isFresh(c *Chat) bool { return s.age(c) < lifetime-resendInterval }

// Take removes the prepared chat for which most of some people have answered, and returns it. It returns nil if none
// of them has. The removal is durable first, so no chat is ever founded twice.
func (s *Stock) Take(isGroup bool, people []demes.AccountID) (*Taken, error) {
	homes := s.cfg.Chats.Homes()
	if len(homes) == 0 {
		return nil, nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	var best *Chat
	taken, most := &Taken{}, 0
	for _, c := range s.all {
		guests, answers := c.guestsAmong(people, homes[0])
		if c.IsGroup == isGroup && s.age(c) < lifetime && answers > most {
			best, most, taken.Founding, taken.Guests = c, answers, c.Founding, guests
		}
	}
	if best == nil {
		return nil, nil
	}
	return taken, s.replace(slices.DeleteFunc(slices.Clone(s.all), func(c *Chat) bool { return c == best }))
}

// guestsAmong returns those of some people who have answered from a device in a home chat, and the number of answers.
func (c *Chat) guestsAmong(people []demes.AccountID, home Home) (guests map[demes.AccountID]Guest, answers int) {
	guests = map[demes.AccountID]Guest{}
	for _, account := range people {
		guest, before := Guest{Secret: c.secretFor(account), IsComplete: true}, answers
		for _, d := range demes.SortedDevices(home.Others) {
			letter, hasAnswered := c.Requests[d]
			switch {
			case home.Others[d] != account:
			case !hasAnswered:
				guest.IsComplete = false
			case len(letter) == 0:
				answers++
			default:
				answers++
				guest.Requests = append(guest.Requests, letter)
			}
		}
		if answers > before {
			guests[account] = guest
		}
	}
	return guests, answers
}

// Step stores a device's answer, in place of an earlier one.
func (s *Stock) Step(from demes.DeviceID, m *wire.PreparedJoin) {
	homes := s.cfg.Chats.Homes()
	s.mu.Lock()
	defer s.mu.Unlock()
	at := slices.IndexFunc(s.all, func(c *Chat) bool { return bytes.Equal(c.ID[:], m.GetChat()) })
	if at < 0 || len(homes) == 0 {
		return
	}
	c := s.all[at]
	account, isAsked := homes[0].Others[from]
	old, hasAnswered := c.Requests[from]
	isValid := len(m.GetLetter()) == 0 || c.isRequest(m.GetLetter(), from, account)
	if !isAsked || !isValid || hasAnswered && bytes.Equal(old, m.GetLetter()) {
		return
	}
	maps.DeleteFunc(c.Requests, func(d demes.DeviceID, _ []byte) bool { return !homes[0].has(d) })
	c.Requests[from] = m.GetLetter()
	if err := s.replace(s.all); err != nil {
		s.cfg.Log.Warn("the answer for a prepared chat is not stored", "err", err)
		return
	}
	if !hasAnswered && !slices.ContainsFunc(s.all, func(c *Chat) bool { return s.awaits(c, from) }) {
		s.cfg.Log.Info("new chats with a device are prepared", "device", from.Short())
	}
}

// awaits reports whether a device is asked to answer for a chat.
func (s *Stock) awaits(c *Chat, d demes.DeviceID) bool {
	_, hasAnswered := c.Requests[d]
	return !hasAnswered && s.isFresh(c)
}

// isRequest reports whether a letter is a device's request with its person's invite. The chat checks the rest.
func (c *Chat) isRequest(raw []byte, from demes.DeviceID, account demes.AccountID) bool {
	letter, sender, err := wire.OpenLetter(raw, c.ID)
	body := &wire.JoinBody{}
	if err != nil || sender != from || len(raw) > wire.MaxJoinAsk || wire.Unmarshal(letter.GetJoin().GetRequest().GetBody(), body) != nil {
		return false
	}
	invite, err := wire.InviteKey(c.ID, c.secretFor(account))
	isOwn := wire.Certified(body.GetCert()) == wire.AccountDevice{Account: account, Device: from}
	return err == nil && isOwn && bytes.Equal(body.GetInviteKey(), invite.Public().(ed25519.PublicKey))
}

// Review refills the stock, and lists the unanswered chats for each device of the oldest home chat. Call it every few
// seconds, from one goroutine.
func (s *Stock) Review(ctx context.Context) {
	var home Home
	if homes := s.cfg.Chats.Homes(); len(homes) > 0 {
		home = homes[0]
	}
	if err := s.refill(len(home.Others) > 0); err != nil {
		s.cfg.Log.Warn("no chat is prepared", "err", err)
		return
	}
	for d, old := range s.listed {
		if _, isAsked := home.Others[d]; !isAsked || old.home != home.Chat {
			s.cfg.Chats.Mail(ctx, old.home, func(q *dispatch.Queue) { q.Withdraw(d, listTopic) })
			delete(s.listed, d)
		}
	}
	for _, d := range demes.SortedDevices(home.Others) {
		s.list(ctx, home, d)
	}
}

// refill deletes the chats that have expired, and makes those that are missing if somebody can answer.
func (s *Stock) refill(isUseful bool) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	next := slices.DeleteFunc(slices.Clone(s.all), func(c *Chat) bool { return s.age(c) >= lifetime })
	for _, kind := range wanted {
		fresh := slices.DeleteFunc(slices.Clone(next), func(c *Chat) bool { return c.IsGroup != kind.isGroup || !s.isFresh(c) })
		for have := len(fresh); isUseful && have < kind.count; have++ {
			founding, err := s.cfg.Chats.Prepare(kind.isGroup)
			if err != nil {
				return err
			}
			seed := make([]byte, sha256.Size)
			_, _ = rand.Read(seed) // never fails
			next = append(next, &Chat{founding, kind.isGroup, s.cfg.Now().Wall, seed, map[demes.DeviceID][]byte{}, s.cfg.Revoked()})
		}
	}
	if slices.Equal(next, s.all) {
		return nil
	}
	return s.replace(next)
}

// list queues or withdraws the list for a device, if that has changed.
func (s *Stock) list(ctx context.Context, home Home, d demes.DeviceID) {
	list, next := s.unansweredBy(d, home.Others[d]), listing{home: home.Chat}
	if len(list.Links) > 0 {
		next.version = demes.Sum(wire.Marshal(list), fmt.Append(nil, s.cfg.Now().Wall/resendInterval))
	}
	if s.listed[d] == next {
		return
	}
	s.listed[d] = next
	s.cfg.Chats.Mail(ctx, home.Chat, func(q *dispatch.Queue) {
		if len(list.Links) == 0 {
			q.Withdraw(d, listTopic)
			return
		}
		frame := &wire.Frame{Kind: &wire.Frame_Prepared{Prepared: list}}
		q.Send(dispatch.Dispatch{To: d, Topic: listTopic, Version: next.version, Frame: frame, TTL: dispatchTTL})
	})
}

func (s *Stock) unansweredBy(d demes.DeviceID, account demes.AccountID) *wire.Prepared {
	s.mu.Lock()
	defer s.mu.Unlock()
	list := &wire.Prepared{}
	for _, c := range s.all {
		if s.awaits(c, d) {
			list.Links = append(list.Links, &wire.Link{Chat: c.ID[:], Secret: c.secretFor(account), NotAfterMs: c.MadeAt + requestLifetime, Suite: c.Suite})
		}
	}
	return list
}
