package modeltest

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdh"
	"crypto/hpke"
	"crypto/rand"
	"encoding/json"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/push"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/push/pushtest"
	"github.com/demes-chat/demes/internal/wire"
)

// lockScreen is what a closed browser gets.
type lockScreen struct {
	*pushtest.Browser
	key *ecdh.PrivateKey // for excerpts
}

// excerptAndClose turns a browser's notifications and excerpts on, and closes it.
func (f *family) excerptAndClose(r *resident) lockScreen {
	key, err := ecdh.P256().GenerateKey(rand.Reader)
	f.must(err)
	f.must(r.Wake().SetExcerpts(true, key.PublicKey().Bytes()))
	return lockScreen{f.subscribeAndClose(r), key}
}

// lastNotification lets pushAim pass, and returns the last push of that time with the text of its excerpt.
func (f *family) lastNotification(screen lockScreen) (notification push.Notification, text string) {
	f.t.Helper()
	f.pass(pushAim)
	pushes := screen.Drain()
	if len(pushes) == 0 {
		f.fatalf("there is no push")
	}
	f.must(json.Unmarshal(pushes[len(pushes)-1].Plain, &notification))
	if notification.Excerpt == nil {
		return notification, ""
	}
	const sealedKeySize, signatureSize = 97, 64
	private, err := hpke.NewDHKEMPrivateKey(screen.key)
	f.must(err)
	key, err := hpke.Open(private, hpke.HKDFSHA256(), hpke.AES128GCM(), []byte("DeMes 1 preview reader"), notification.Excerpt[:sealedKeySize])
	f.must(err)
	block, _ := aes.NewCipher(key)
	gcm, _ := cipher.NewGCM(block)
	plain, err := gcm.Open(nil, make([]byte, gcm.NonceSize()), notification.Excerpt[sealedKeySize:], nil)
	f.must(err)
	var excerpt wire.Excerpt
	f.must(json.Unmarshal(plain[signatureSize:], &excerpt))
	return notification, excerpt.Text
}

func (f *family) say(r *resident, text string) demes.EventID {
	m, err := r.SendMessage(ctx, f.chat, text, nil, "")
	f.must(err)
	id, err := demes.ParseEventID(m.ID)
	f.must(err)
	return id
}

func (f *family) wantNotification(screen lockScreen, from *resident, count int, text string) {
	f.t.Helper()
	notification, shown := f.lastNotification(screen)
	if notification.Chat != f.chat.String() || notification.From != from.view().Me || notification.Count != count || shown != text {
		f.t.Errorf("the notification has %d from %.8s with %q, want %d from %s with %q", notification.Count, notification.From, shown, count, from.name, text)
	}
}

func TestAPushNamesChatAuthorAndCountAndHasTheExcerpt(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		cy := f.excerptAndClose(f.cy)
		f.say(f.ana, "Dinner is *ready*")
		f.wantNotification(cy, f.ana, 1, "Dinner is ready")
		f.say(f.ana, "one")
		f.say(f.ben, "two")
		f.pass(100 * time.Millisecond)
		f.say(f.ben, "three")
		f.wantNotification(cy, f.ben, 4, "three")
		f.come(f.cy)
		f.pass(5 * time.Second)
		f.cy.stop()
		f.ana.hide()
		f.pass(time.Minute)
		f.say(f.ana, "by")
		f.say(f.ana, "mail")
		f.wantNotification(cy, f.ana, 2, "mail")
		f.say(f.ben, strings.Repeat("語<", 200))
		if _, text := f.lastNotification(cy); !strings.HasPrefix(text, "語<語<") || !strings.HasSuffix(text, "…") {
			f.t.Errorf("a long text has the preview %q", text)
		}
	})
}

func TestEachNotificationOfALivelyChatHasItsExcerpt(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		cy := f.excerptAndClose(f.cy)
		f.ana.stop()
		for range 12 {
			f.say(f.ben, "More")
			f.pass(4000 * time.Millisecond)
		}
		pushes := cy.Drain()
		withExcerpt := slices.DeleteFunc(slices.Clone(pushes), func(p pushtest.Push) bool { return !bytes.Contains(p.Plain, []byte(`"preview"`)) })
		if len(pushes) != 12 || len(withExcerpt) != 12 {
			t.Errorf("%d of %d pushes have a preview, want 12 of 12", len(withExcerpt), len(pushes))
		}
	})
}

func TestSpoilersAndDisappearingMessagesHaveNoExcerpt(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		cy := f.excerptAndClose(f.cy)
		f.say(f.ana, "It was ||the gardener||")
		f.wantNotification(cy, f.ana, 1, "")
		f.must(f.ben.SetSettings(ctx, f.chat, demes.SettingsChange{DisappearAfterS: new(int64(3600))}))
		f.say(f.ben, "at once")
		f.wantNotification(cy, f.ben, 2, "")
		f.say(f.ana, "later")
		f.wantNotification(cy, f.ana, 3, "")
	})
}

func TestAMessageUnderAWaitingTimerHasNoExcerpt(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		f.must(f.ben.SetRole(ctx, f.chat, f.ana.owner.account, demes.RoleAdmin))
		f.pass(5 * time.Second)
		voter := f.excerptAndClose(f.ben)
		f.pass(time.Minute)
		f.must(f.ana.SetSettings(ctx, f.chat, demes.SettingsChange{DisappearAfterS: new(int64(3600))}))
		f.pass(10 * time.Second)
		f.say(f.cy, "The code is 4711")
		f.wantNotification(voter, f.cy, 1, "")
	})
}

func TestAnExcerptKeyIsReplacedWithdrawnAndExpires(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		f.excerptAndClose(f.cy)
		f.come(f.cy)
		cy := f.excerptAndClose(f.cy)
		f.say(f.ana, "new key")
		f.wantNotification(cy, f.ana, 1, "new key")
		f.close()
		f.pass(4*7*day + time.Hour)
		f.come(f.ana)
		f.say(f.ana, "too late")
		f.wantNotification(cy, f.ana, 2, "")
		f.come(f.cy)
		cy = f.excerptAndClose(f.cy)
		f.come(f.cy)
		f.must(f.cy.Wake().SetExcerpts(false, nil))
		f.pass(5 * time.Second)
		f.cy.stop()
		f.say(f.ana, "unwanted")
		f.wantNotification(cy, f.ana, 1, "")
	})
}

func TestABrowserTakesExcerptsOnlyFromThoseWhoMayPost(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		want := func(chat demes.ChatID, why string, authors ...*resident) map[string]uint64 {
			t.Helper()
			f.pass(5 * time.Second)
			got, err := f.cy.ExcerptAuthors(ctx, chat)
			f.must(err)
			for _, r := range authors {
				if _, is := got[r.view().Me]; !is {
					t.Errorf("%s: %s is missing", why, r.name)
				}
			}
			if len(got) != len(authors) {
				t.Errorf("%s: %d authors, want %d", why, len(got), len(authors))
			}
			return got
		}
		last := f.say(f.ana, "read")
		if got := want(f.chat, "at first", f.ana, f.ben); got[last.Device.String()] < last.Seq {
			t.Errorf("a message that the browser has counts as new")
		}
		request := f.agreeAndMessage(f.ben, f.cy)
		f.requireUse(request, f.ben, f.cy)
		want(request, "in a request")
		f.must(f.ben.SetRole(ctx, f.chat, f.ana.owner.account, demes.RoleMember))
		f.must(f.ben.SetSettings(ctx, f.chat, demes.SettingsChange{AdminsPost: new(true)}))
		want(f.chat, "where only admins post", f.ben)
		f.must(f.ben.SetSettings(ctx, f.chat, demes.SettingsChange{AdminsPost: new(false)}))
		f.must(f.cy.SetBlocked(ctx, f.ben.owner.account, true))
		want(f.chat, "after a block", f.ana)
		f.remove(f.ben, f.ana)
		want(f.chat, "after a removal")
	})
}

func TestATestReportsThePushServicesAnswer(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		cy := f.excerptAndClose(f.cy)
		f.come(f.cy)
		for _, tc := range []struct {
			status int
			want   demes.PushOutcome
		}{{http.StatusForbidden, demes.PushRefused}, {http.StatusBadGateway, demes.PushUnreachable}, {http.StatusCreated, demes.PushAccepted}} {
			cy.Answer(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "Bad\x1bToken", tc.status) })
			f.must(f.cy.Wake().Test())
			if notification, _ := f.lastNotification(cy); notification.Step != push.StepTest {
				t.Errorf("the push is %+v, want a test", notification)
			}
			isFailure := tc.want != demes.PushAccepted
			got := f.cy.view().LastPush
			if got == nil || got.Outcome != tc.want || got.Service != "push.example" || strings.HasSuffix(got.Reason, " BadToken") != isFailure {
				t.Errorf("after %d, the member sees %+v", tc.status, got)
			}
			services := f.server.Describe().PushServices
			if len(services) != 1 || (services[0].Failure != nil) != isFailure {
				t.Errorf("after %d, the operator sees %+v", tc.status, services)
			}
			f.wantPushes(cy.Browser, time.Minute, 0, "a test's retry")
		}
	})
}

func TestAPushSaysWhichStepWaits(t *testing.T) {
	longtest.Only(t)
	for want, change := range map[push.Step]func(*family){
		push.StepAwaited: func(f *family) { f.remove(f.ana, f.cy) },
		push.StepJoin:    func(f *family) { f.askToJoin(f.ana, f.makeLink(f.ana), daily) },
	} {
		t.Run(string(want), func(t *testing.T) {
			withFamily(t, func(f *family) {
				f.must(f.ben.SetRole(ctx, f.chat, f.ana.owner.account, demes.RoleAdmin))
				f.pass(time.Second)
				f.ana.stop()
				f.cy.stop()
				ben := f.subscribeAndClose(f.ben)
				f.come(f.ana)
				f.wantPushes(ben, pushAim, 0, "while nothing waits")
				change(f)
				f.pass(30 * time.Second)
				pushes := ben.Drain()
				if len(pushes) != 1 || !bytes.Contains(pushes[0].Plain, []byte(`"step":"`+want+`"`)) {
					t.Errorf("the pushes are %+v, want one", pushes)
				}
			})
		})
	}
}

func TestPostingAPushMemoFetchesNoEarlierOne(t *testing.T) {
	longtest.Only(t)
	withFamily(t, func(f *family) {
		f.excerptAndClose(f.cy)
		var fetched []int64
		for range 12 {
			before := f.ana.traffic.down.Load()
			f.say(f.ana, "Dinner is ready")
			f.pass(10 * time.Second)
			fetched = append(fetched, f.ana.traffic.down.Load()-before)
		}
		if first, last := slices.Min(fetched[:4]), slices.Min(fetched[8:]); last > 2*first {
			t.Errorf("each message makes its author fetch more: %d bytes", fetched)
		}
	})
}

// TestMeasureExcerpts prints what excerpts for five closed phones add to a message (docs/benchmarks.md).
func TestMeasureExcerpts(t *testing.T) {
	if os.Getenv("DEMES_MEASURE") == "" {
		t.Skip("a benchmark: DEMES_MEASURE=1 runs it")
	}
	withFamily(t, func(f *family) {
		phones := []*resident{f.ana, f.cy}
		for len(phones) < 5 {
			f.browser += " " + residentNames[len(f.residents)] + "1"
			guest := f.askToJoin(f.ben, f.makeLink(f.ben), daily)
			f.waitUntil(time.Minute, guest.isMember)
			phones = append(phones, guest)
		}
		cost := func(closePhone func(*resident)) int64 {
			for _, r := range phones {
				f.come(r)
				closePhone(r)
			}
			f.pass(time.Minute)
			var costs []int64
			for range 11 {
				before := f.ben.traffic.up.Load() + f.ben.traffic.down.Load()
				f.say(f.ben, "Dinner is ready")
				f.pass(10 * time.Second)
				costs = append(costs, f.ben.traffic.up.Load()+f.ben.traffic.down.Load()-before)
			}
			slices.Sort(costs)
			return costs[len(costs)/2]
		}
		without := cost(func(r *resident) { f.subscribeAndClose(r) })
		with := cost(func(r *resident) { f.excerptAndClose(r) })
		t.Logf("a message costs its author %d bytes at the relay without previews, and %d more with five", without, with-without)
	})
}
