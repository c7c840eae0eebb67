package modeltest

import (
	"crypto/rand"
	"encoding/base64"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/recovery"
)

const (
	week = 7 * day
	// glance is how long a user looks at the chat before acting, and again before leaving.
	glance = 5 * time.Second
)

// habitWorld is a mail world in which each person has one device, and keeps a habit. Nothing makes all visit daily in
// the end, so each visit is judged by itself (habit_judge_test.go).
type habitWorld struct {
	*mailWorld
	residents     []*resident // the founder first
	followsOffers bool        // daily members continue when the chat offers it
	continued     int         // how often they did
	texts         []*text
	changes       []*change
	uploads       []upload
	findings      map[rule][]string
}

// resident is a person with their device, and what they have seen on it.
type resident struct {
	*device
	habit     habit
	suspends  bool // after this visit; otherwise it is quit
	isAdmin   bool
	isRemoved bool      // an admin has asked for that
	nextDay   int       // of the next visit in a drawn world
	joinedAt  time.Time // when it first showed the chat
	visits    []pastVisit
	readAt    map[*text]time.Time
	// linkFollows has the changes that it showed as settled when it made its last link.
	linkFollows []*change
}

type pastVisit struct {
	at        time.Time // its end
	isCurrent bool      // the device lacked no published text
}

// text is a message in the group.
type text struct {
	id, word    string
	size        int
	author      *resident
	audience    []*resident // who had joined, as far as the author knew
	writtenAt   time.Time
	publishedAt time.Time // the end of the first visit since then at which its author was current
	isPromised  bool      // its author was told "You can close DeMes"
}

// change is a join or a removal.
type change struct {
	by, of             *resident
	isJoin             bool
	askedAt, settledAt time.Time // as the device of by shows it
	follows            []*change // of a join: what had settled on the inviter's device before the link
}

var residentNames = strings.Fields("Ben Ana Cy Di Ed Flo Gus Hal Ida Jo Kim Lu Max Nia Oz Pia")

// newHabitWorld returns when one person for each habit is in the group, and all devices are off. The first two are admins.
func newHabitWorld(t *testing.T, seed uint64, setup mailSetup, habits ...habit) *habitWorld {
	w := &habitWorld{mailWorld: &mailWorld{world: newEmptyWorld(t, seed), mailSetup: setup, isMeeting: setup.meets}, findings: map[rule][]string{}}
	w.mail, w.partBytes, w.linksShareHistory = w.mailWorld, 0, false
	w.hasNoFiles = true
	w.allRelays = append(w.allRelays, w.relays.Add("wss://one.example"))
	w.suggested = []string{w.allRelays[0].URL}
	founder := w.addResident(habits[0])
	if w.hasServer {
		w.foundWithServer(founder.device)
	} else {
		w.chat = w.foundWithMailbox(founder.device, "Ducks")
	}
	w.must(w.renewLink())
	for _, h := range habits[1:] {
		_, err := w.addResident(h).Join(ctx, w.link, "", "")
		w.must(err)
		w.pass(readTime)
	}
	w.pass(time.Minute)
	w.must(founder.SetRole(ctx, w.chat, w.residents[1].owner.account, demes.RoleAdmin))
	founder.isAdmin, w.residents[1].isAdmin = true, true
	w.pass(postTime)
	for _, r := range w.residents {
		if !r.isMember() {
			w.fatalf("%s has not joined", r.name)
		}
		w.recordVisit(r)
	}
	w.tracef("the founder shows %s", describe(founder.device))
	w.close()
	w.isMeeting = true
	w.pass(time.Hour)
	return w
}

// addResident starts the device of a new person.
func (w *habitWorld) addResident(h habit) *resident {
	p := w.ben
	if count := len(w.residents); count > 0 {
		p = &person{name: residentNames[count]}
		w.guests = append(w.guests, p)
	}
	r := &resident{device: w.addDeviceByWords(p), habit: h, readAt: map[*text]time.Time{}}
	w.residents = append(w.residents, r)
	return r
}

// meet has some people visit at the same time, with links between them. act may be nil.
func (w *habitWorld) meet(act func(), present ...*resident) {
	w.come(present...)
	if act != nil {
		act()
	}
	w.part(present...)
}

// come begins a visit.
func (w *habitWorld) come(present ...*resident) {
	w.step++
	for _, r := range present {
		w.tracef("day %.1f: %s visits", w.dayOf(time.Now()), r.name)
		r.setOffline(false)
		r.lid.open()
		if r.isRunning() {
			r.NetworkChanged() // ends a backoff that a stopped process would not have begun
		}
		r.start()
	}
	w.pass(glance)
	for _, r := range present {
		w.waitUntil(time.Minute, r.hasReadBox)
		if apart := r.view().Apart; apart != nil && apart.Step == demes.ApartConfirm {
			w.accepts(r, "joins the others", r.JoinThem(ctx, w.chat))
		}
		if w.followsOffers && r.habit == daily {
			w.followOffer(r)
		}
	}
}

// part judges a visit, and ends it.
func (w *habitWorld) part(present ...*resident) {
	w.pass(glance)
	for _, r := range present {
		w.judge(r)
	}
	for _, r := range present {
		if r.suspends {
			r.lid.close()
			r.setOffline(true)
		} else {
			r.stop()
		}
	}
}

// followOffer continues without silent voters if the chat offers that to a user.
func (w *habitWorld) followOffer(r *resident) {
	if r.view().OffersContinue && w.accepts(r, "continues", r.ContinueChat(ctx, w.chat, nil)) {
		w.continued++
		w.pass(recovery.AttemptTimeout * time.Millisecond)
	}
}

func (r *resident) hasReadBox() bool {
	state := r.view().Mail
	return state != demes.MailUpdating && state != demes.MailUnreachable
}

// waitUntil reports whether a condition comes to hold within a timeout.
func (w *habitWorld) waitUntil(timeout time.Duration, holds func() bool) bool {
	for began := time.Now(); !holds(); w.pass(max(time.Second/4, time.Since(began)/4)) {
		if time.Since(began) >= timeout {
			return false
		}
	}
	return true
}

// accepts traces a user's request, and reports whether the device has accepted it.
func (w *habitWorld) accepts(r *resident, request string, err error) bool {
	w.tracef("    %s %s", r.name, request)
	if err != nil {
		w.refused(r.device, err)
	}
	return err == nil
}

// write sends some texts of a size each.
func (w *habitWorld) write(r *resident, count, size int) {
	v := r.view()
	audience := slices.DeleteFunc(slices.Clone(w.residents), func(o *resident) bool { return o.joinedAt.IsZero() || !lists(v, o.owner) })
	for range count {
		word := w.newWord()
		m, err := r.SendMessage(ctx, w.chat, word+" "+base64.RawStdEncoding.EncodeToString(noise(size*3/4)), nil, "")
		if w.accepts(r, "writes "+word, err) {
			w.texts = append(w.texts, &text{id: m.ID, word: word, size: size, author: r, audience: audience, writtenAt: time.Now()})
		}
	}
}

func noise(size int) []byte {
	data := make([]byte, size)
	rand.Read(data)
	return data
}

// visitAndWrite has somebody visit alone, and send some texts of a size each.
func (w *habitWorld) visitAndWrite(r *resident, count, size int) {
	w.meet(func() { w.write(r, count, size) }, r)
	w.pass(time.Minute)
}

// makeLink returns an invite link of a running device, or "" if it refuses.
func (w *habitWorld) makeLink(r *resident) string {
	v := r.view()
	r.linkFollows = slices.DeleteFunc(slices.Clone(w.changes), func(c *change) bool { return lists(v, c.of.owner) != c.isJoin })
	link, _, err := r.Invite(ctx, w.chat, 1, 0)
	w.accepts(r, "makes a link", err)
	return link
}

// askToJoin begins the first visit of a new person.
func (w *habitWorld) askToJoin(inviter *resident, link string, h habit) *resident {
	guest := w.addResident(h)
	w.tracef("%s (%s) asks to join", guest.name, h)
	_, err := guest.Join(ctx, link, "", "")
	w.must(err)
	w.changes = append(w.changes, &change{by: inviter, of: guest, isJoin: true, askedAt: time.Now(), follows: inviter.linkFollows})
	w.pass(readTime)
	return guest
}

func (w *habitWorld) remove(admin, target *resident) {
	if w.accepts(admin, "removes "+target.name, admin.RemoveMember(ctx, w.chat, target.id)) {
		target.isRemoved = true
		w.changes = append(w.changes, &change{by: admin, of: target, askedAt: time.Now()})
	}
}

// showsSettled reports whether the change has taken effect on the running device that began it.
func (c *change) showsSettled() bool {
	return !c.settledAt.IsZero() || lists(c.by.view(), c.of.owner) == c.isJoin
}

func (w *habitWorld) dayOf(at time.Time) float64 { return inDays(at.Sub(w.began)) }

func inDays(d time.Duration) float64 { return float64(d) / float64(day) }
