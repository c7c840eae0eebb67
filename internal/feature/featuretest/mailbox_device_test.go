package featuretest

import (
	"context"
	"crypto/ed25519"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/journal/journaltest"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/storekey"
	"github.com/demes-chat/demes/internal/text/pasted"
	"github.com/demes-chat/demes/internal/wire"
)

// lastingLink has somebody make a device link that lasts a day, during a visit.
func (w *mailWorld) lastingLink(p *nodetest.Person) (link string) {
	w.visit(p, func() {
		var err error
		link, _, err = p.AddDeviceByMail(ctx)
		w.must(err)
	})
	return link
}

// useLink has a new device use a device link once, during a visit.
func (w *mailWorld) useLink(p *nodetest.Person, link string) (v demes.RestoreView, err error) {
	w.visit(p, func() { v, err = p.Restore(ctx, demes.RestoreFrom{Link: link}) })
	return v, err
}

// pendingCode returns the code of the device that waits for somebody's confirmation, or "".
func (w *mailWorld) pendingCode(p *nodetest.Person) string {
	v, err := p.Devices(ctx)
	w.must(err)
	if v.Pending == nil {
		return ""
	}
	return v.Pending.Code
}

func TestADeviceIsLinkedByMailAndEntersTheChats(t *testing.T) {
	inMailWorld(t, func(w *mailWorld) {
		ann, bo, laptop := w.founder("Ann"), w.offline("Bo"), w.undecided("Laptop")
		laptop.Kill()
		w.joinByMail(ann, bo)
		w.visit(ann, w.says(ann, "Hello"))
		link := w.lastingLink(bo)

		dials := w.relays[0].Stats().Dials
		if _, err := w.useLink(laptop, link); !errors.Is(err, &demes.Error{Code: demes.CodeUnreachable}) || w.relays[0].Stats().Dials != dials {
			t.Fatalf("before its user agrees, the new device contacts a relay or gets %v", err)
		}
		w.visit(laptop, func() { w.agree(laptop, true) })
		asked, err := w.useLink(laptop, link)
		w.visit(bo) // he does not confirm yet
		if again, _ := w.useLink(laptop, link); err != nil || !asked.Mailed || again != asked {
			t.Fatalf("the new device shows %+v and then %+v, %v", asked, again, err)
		}
		w.visit(bo, func() {
			if code := w.pendingCode(bo); code != asked.Code {
				t.Fatalf("Bo is shown the code %q, want %q", code, asked.Code)
			}
			w.must(bo.ConfirmDevice(ctx, asked.Code))
		})
		time.Sleep(3 * day) // the answer outlasts the link
		if v, err := w.useLink(laptop, link); !v.Done {
			t.Fatalf("after the confirmation the new device shows %+v, %v", v, err)
		}
		w.visit(laptop, w.isTold(laptop, "when Ann next opens DeMes"))
		w.visit(ann)
		w.visit(laptop, w.sees(laptop, "Hello"), w.says(laptop, "From the laptop"))
		w.visit(bo, w.sees(bo, "Hello", "From the laptop"), func() {
			if m := w.last(bo); m.Author.Account != bo.AccountID.String() {
				t.Errorf("the message is by %+v", m.Author)
			}
		})
	})
}

func TestADeviceLinkByMailIsForOneDeviceAndOneDay(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann, first, second := w.founder("Ann"), w.offline("First"), w.offline("Second")
		link := w.lastingLink(ann)
		shown, err := w.useLink(first, link)
		w.must(err)
		_, err = w.useLink(second, link)
		w.must(err)
		w.visit(ann, func() {
			if code := w.pendingCode(ann); code != shown.Code {
				t.Errorf("Ann is shown the code %q, want that of the first device, %q", code, shown.Code)
			}
		})
		if _, err := w.useLink(second, link); !errors.Is(err, &demes.Error{Code: demes.CodeRefused}) {
			t.Errorf("the second device gets %v", err)
		}
		time.Sleep(day)
		w.visit(ann, func() {
			if ann.ConfirmDevice(ctx, shown.Code) == nil {
				t.Error("a device was confirmed after the link had expired")
			}
		})
		if _, err := w.useLink(first, link); !errors.Is(err, &demes.Error{Code: demes.CodeInviteExpired}) {
			t.Errorf("after a day the first device gets %v", err)
		}
	})
}

func TestADeclinedDeviceIsToldByMail(t *testing.T) {
	longtest.OrRace(t)
	for name, decline := range map[string]func(*nodetest.Person) error{
		"by a new link":      func(p *nodetest.Person) error { _, _, err := p.AddDevice(ctx); return err },
		"by ending the move": func(p *nodetest.Person) error { return p.CancelMove() },
	} {
		t.Run(name, func(t *testing.T) {
			inMailWorld(t, func(w *mailWorld) {
				ann, phone := w.founder("Ann"), w.offline("Phone")
				var link string
				w.visit(ann, func() {
					var err error
					link, _, err = ann.BeginMove(ctx)
					w.must(err)
				})
				_, err := w.useLink(phone, link)
				w.must(err)
				w.visit(ann, func() {
					found, _ := pasted.Find(link + " and more words")
					if v, err := ann.Devices(ctx); err != nil || v.Pending == nil || !v.Pending.Move || !found.IsMove() {
						t.Errorf("the request or its link does not say that it is a move: %+v, %v", v.Pending, err)
					}
				})
				w.visit(ann, func() { w.must(decline(ann)) }, pause(5*time.Second))
				if v, err := w.useLink(phone, link); err == nil || !strings.Contains(err.Error(), "has declined") {
					t.Errorf("the declined device shows %+v, %v", v, err)
				}
				w.visit(ann, func() {
					if code := w.pendingCode(ann); code != "" {
						t.Errorf("after a restart, the declined device waits again with the code %s", code)
					}
				})
			})
		})
	}
}

// unreachable is a network in which no other device answers.
type unreachable struct{ node.Transport }

func (unreachable) Join(context.Context, wire.Target, []byte) ([]byte, demes.DeviceID, error) {
	return nil, demes.DeviceID{}, errors.New("no route")
}

func (unreachable) Close() error { return nil }

func TestAnEnrolmentByMailContinuesAfterAnInterruption(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ann := w.founder("Ann")
		var code string
		var cfg node.Config
		w.withRelays(&cfg)
		e := node.Enrolment{
			Store: journaltest.NewMemoryStore(), Link: w.lastingLink(ann), ByMail: true, Mail: cfg.Mail, Show: func(shown string) { code = shown },
			OpenTransport: func(ed25519.PrivateKey, node.Handler) (node.Transport, error) { return unreachable{}, nil },
		}
		brief, cancel := context.WithTimeout(ctx, 10*time.Minute)
		defer cancel()
		if err := node.Enrol(brief, e); !errors.Is(err, context.DeadlineExceeded) {
			t.Fatalf("the enrolment ends with %v before it is confirmed", err)
		}
		w.visit(ann, func() {
			if got := w.pendingCode(ann); got != code || code == "" {
				t.Fatalf("Ann is shown the code %q, and the new device %q", got, code)
			}
			w.must(ann.ConfirmDevice(ctx, code))
		})
		w.must(node.Enrol(ctx, e))
		if key, _ := e.Store.Value(storekey.StoredProfile("enrolment key")); len(key) > 0 {
			t.Error("a second copy of the device key is still stored")
		}
	})
}

func TestANodeKnowsItsMailboxAsSoonAsItHasStarted(t *testing.T) {
	inMailWorld(t, func(w *mailWorld) {
		ann := w.founder("Ann")
		for range 10 {
			ann.Start()
			_, _, err := ann.AddDeviceByMail(ctx)
			w.must(err)
			ann.Stop()
		}
	})
}
