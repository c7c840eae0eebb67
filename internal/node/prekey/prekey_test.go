package prekey

import (
	"bytes"
	"encoding/json"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/session"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/ledger/ledgertest"
	"github.com/demes-chat/demes/internal/wire"
)

// phone is a Ring with its clock.
type phone struct {
	*Ring
	t   *testing.T
	cfg Config
	now int64
}

func newPhone(t *testing.T) *phone {
	me, p := ledgertest.NewAuthor(1), &phone{t: t, now: 1000 * day}
	p.cfg = Config{
		Store: journaltest.NewMemoryStore(), Self: me.ID, Name: func() string { return "Bo" },
		Chat: func() session.Config { return session.Config{Key: me.Key, Cert: me.Cert()} },
		Now:  func() demes.Now { return demes.Now{Wall: p.now} },
	}
	p.restart()
	return p
}

func (p *phone) check(err error) {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
}

func (p *phone) restart() {
	var err error
	p.Ring, err = Open(p.cfg)
	p.check(err)
}

func (p *phone) renew() []byte {
	_, err := p.Renew()
	p.check(err)
	return p.Current()
}

// stores reports whether the disk has the secrets of a prekey.
func (p *phone) stores(prekey []byte) bool {
	raw, err := p.cfg.Store.Value(valueKeys)
	p.check(err)
	text, _ := json.Marshal(prekey)
	return bytes.Contains(raw, text)
}

func offerFor(prekey []byte) *wire.Link { return &wire.Link{Prekeys: [][]byte{wire.PrekeyID(prekey)}} }

func TestAPrekeyIsReplacedWhenItIsUsedOrOld(t *testing.T) {
	p := newPhone(t)
	first := p.renew()
	if _, _, device, err := wire.OpenPrekey(first); err != nil || device != p.cfg.Self {
		t.Fatalf("the prekey is of %v: %v", device, err)
	}
	p.restart()
	if p.KeysFor(&wire.Link{}) != nil || !bytes.Equal(p.renew(), first) {
		t.Error("an ordinary offer uses the prekey up")
	}
	if p.KeysFor(offerFor(first)) == nil || bytes.Equal(p.renew(), first) {
		t.Error("a used prekey has no secrets, or stays")
	}
	second := p.Current()
	p.now += maxAge
	if bytes.Equal(p.renew(), second) {
		t.Error("an old prekey stays")
	}
}

func TestAPrekeyIsErasedADayAfterTheServersHaveItsSuccessor(t *testing.T) {
	p := newPhone(t)
	first := p.renew()
	p.now += maxAge
	second := p.renew()
	p.now += 2 * grace
	p.check(p.Prune(first))
	p.check(p.Prune(second))
	p.restart()
	if p.KeysFor(offerFor(first)) == nil {
		t.Fatal("an offer that is under way finds no secrets")
	}
	p.now += grace
	p.check(p.Prune(second))
	if p.stores(first) || !p.stores(second) {
		t.Error("the disk has the first prekey, or lacks the second")
	}
	p.now += lifetime
	p.check(p.Prune(nil))
	if p.stores(second) {
		t.Error("the disk has an expired prekey")
	}
}

func TestACopyUsesNoSecretOfTheOriginal(t *testing.T) {
	p := newPhone(t)
	first := p.renew()
	p.cfg.IsCopy = true
	p.restart()
	if p.stores(first) || p.KeysFor(offerFor(first)) != nil || bytes.Equal(p.renew(), first) {
		t.Error("a copy has the original's prekey")
	}
}

func TestAnExpiredPrekeyIsErasedAlthoughNoServerAnswers(t *testing.T) {
	p := newPhone(t)
	first := p.renew()
	p.now += lifetime
	p.renew()
	if p.stores(first) {
		t.Error("the disk still has it")
	}
}
