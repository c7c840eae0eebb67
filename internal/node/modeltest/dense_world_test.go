package modeltest

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/planted"
)

// denseWorld is a mail world of few visits, in which much happens (docs/testing.md#dense-worlds). Its parts know little
// of each other:
//
//	dense_agenda_test.go  who visits when, and how the visit ends
//	dense_visit_test.go   the course of one visit
//	dense_deeds_test.go   what a visitor does
//	dense_mishaps_test.go  full disks, and kills inside operations
//	dense_settings_test.go  what an admin sets, and who may read and write then
//	dense_tidy_test.go    what users delete for themselves
//	dense_owed_test.go    what is owed at which visit, and what is not owed
//	dense_out_test.go     what those who are out can read and write
//	dense_signs_test.go   whether the signs are true
//	dense_same_test.go    whether a move and a restore keep all that a person sees
type denseWorld struct {
	*mailWorld
	visitors   []*visitor // the founder first
	items      []*item
	exits      map[*person]exit
	readMarks  []readMark
	usesTimer  bool      // an admin may set one
	timerSetAt time.Time // zero: none is set
	relayFails bool      // now, so that a visit may achieve nothing
	relayLost  time.Time // when the relay last lost its notes
	newLinks   int       // that replace failed ones
	findings   []string

	deeds           int      // how many of the drawnDeeds it draws
	hasMishaps      bool     // it draws them
	endsWithMove    bool     // see judgeSuccession
	historySwitches []decree // on and off in turns
	postingClosed   *decree  // nil: everybody may post
}

// visitor is a device, and what its user has seen on it.
type visitor struct {
	*device
	mishap         mishap    // of its present visit
	link           string    // that its user has been given, and has yet to open
	invitedAt      time.Time // zero: it was there from the beginning
	openedAt       time.Time // when it first tried to open a link
	sleptAt        time.Time // zero: its lid is open
	joinedAt       map[demes.ChatID]time.Time
	gotAt          map[*item]time.Time
	listed         map[string]bool // the ids of all messages that it has shown, readable or not
	hasDeletedLate bool            // see requestDeletion
	deletedHere    map[string]bool // the ids of the group's messages that its user has deleted on it
	stays          []stay
	visitEnds      []time.Time // of all visits
	wasHost        bool        // at the end of its last visit
	isUnseen       bool        // it was killed before the judge saw what it had, or is loading a history
	isRejected     bool        // it says that its link has failed or expired
	isAdmitted     bool        // a member has listed it in the group
	missedWelcome  bool        // when it first said so, it was not admitted, or the relay had nothing from a member
	hasNewLink     bool        // after that
	debt           string      // something that it was owed and lacked at its last visit
}

// stay is a visit at which the relay worked, and whose user stayed for as long as DeMes asked.
type stay struct {
	at        time.Time             // its end
	isCurrent map[demes.ChatID]bool // the device lacked no published text or edit there
}

type itemKind string

const (
	kindText itemKind = "text"
	kindEdit itemKind = "edit"
	kindFile itemKind = "file"
)

// item is one thing that has to reach its readers. A message with a file is two.
type item struct {
	kind     itemKind
	chat     demes.ChatID
	id, word string
	content  []byte // of a file
	replaced *item  // by this edit
	author   *visitor
	audience []*person  // members at the time, the author too
	known    []*visitor // the devices that the author's listed
	shutOut  []*visitor // the devices that the author's showed as out

	writtenAt   time.Time
	promisedAt  time.Time // when its author was first told "You can close DeMes"
	publishedAt time.Time // the end of its author's first stay with a current device
	settledAt   time.Time // when another person's device first showed its position
}

// exit is a removal, or a person's leaving.
type exit struct {
	at        time.Time
	isRemoval bool
}

// readMark says that a person has read a chat. Writing in it says so too.
type readMark struct {
	by      *person
	chat    demes.ChatID
	at      time.Time
	through *item // whose author has to be shown that; nil: none
}

const densePeople = 4

// newDenseWorld returns when the first people are in the group, and all devices are off. The first two are admins. All have
// asked to join by mail, and with setup.meets the installed devices have then been connected.
func newDenseWorld(t *testing.T, seed uint64, setup mailSetup, bugs planted.Bugs) *denseWorld {
	w := &denseWorld{mailWorld: &mailWorld{world: newEmptyWorld(t, seed), mailSetup: setup, isMeeting: setup.meets}, exits: map[*person]exit{}}
	w.deeds = len(drawnDeeds)
	w.mail, w.bugs, w.linksShareHistory = w.mailWorld, bugs, false
	w.allRelays = append(w.allRelays, w.relays.Add("wss://one.example"))
	w.suggested = []string{w.allRelays[0].URL}
	founder := w.addVisitor(w.ben)
	if w.hasServer {
		w.foundWithServer(founder.device)
	} else {
		w.chat = w.foundWithMailbox(founder.device, "Ducks")
	}
	w.must(w.renewLink())
	w.pass(postTime)
	founder.stop()
	for range densePeople - 1 {
		v := w.addVisitor(w.newPerson())
		_, err := v.Join(ctx, w.link, "", "")
		w.must(err)
		w.pass(glance)
		v.stop()
	}
	w.gather()
	w.isMeeting = true
	w.pass(time.Hour)
	return w
}

// gather runs all devices until the first members are in, and Ana is an admin.
func (w *denseWorld) gather() {
	for _, v := range w.visitors {
		v.start()
	}
	w.pass(time.Minute)
	w.must(w.founder().SetRole(ctx, w.chat, w.visitors[1].owner.account, demes.RoleAdmin))
	w.pass(2 * postTime)
	for _, v := range w.visitors {
		if !v.isMember() {
			w.fatalf("%s has not joined", v.name)
		}
		w.observe(v)
		w.recordStay(v)
	}
	w.tracef("%+v; the founder shows %s", w.mailSetup, describe(w.founder()))
	w.stopAll()
}

func (w *denseWorld) newPerson() *person {
	p := &person{name: residentNames[len(w.guests)+1]}
	w.guests = append(w.guests, p)
	return p
}

// addVisitor starts a new device of a person.
func (w *denseWorld) addVisitor(p *person) *visitor { return w.addVisitorOf(w.addDeviceByWords(p)) }

func (w *denseWorld) addVisitorOf(d *device) *visitor {
	v := &visitor{device: d, joinedAt: map[demes.ChatID]time.Time{}, gotAt: map[*item]time.Time{}, listed: map[string]bool{}}
	v.deletedHere = map[string]bool{}
	w.visitors = append(w.visitors, v)
	return v
}

func (w *denseWorld) isOut(p *person) bool { return !w.exits[p].at.IsZero() }

// devicesOf returns a person's devices.
func (w *denseWorld) devicesOf(p *person) []*visitor {
	return slices.DeleteFunc(slices.Clone(w.visitors), func(v *visitor) bool { return v.owner != p })
}

func (v *visitor) hasJoined(chat demes.ChatID) bool { return !v.joinedAt[chat].IsZero() }
func (v *visitor) has(it *item) bool                { return !v.gotAt[it].IsZero() }

func (v *visitor) isListedIn(chat demes.ChatView) bool {
	return slices.ContainsFunc(chat.Members, func(m demes.MemberView) bool { return m.Device == v.id.String() })
}

func (v *visitor) isLeavingIn(chat demes.ChatView) bool {
	return slices.ContainsFunc(chat.Members, func(m demes.MemberView) bool { return m.Device == v.id.String() && m.Leaving })
}

// chats returns the chats of a running device, by id.
func (v *visitor) chats() map[demes.ChatID]demes.ChatView {
	all, _ := v.Chats(ctx) // none if it was killed
	byID := map[demes.ChatID]demes.ChatView{}
	for _, chat := range all {
		byID[v.world.chatID(chat, nil)] = chat
	}
	return byID
}

// hasPostedLately reports whether the relay still has what a device posted at its last current stay in the group.
func (w *denseWorld) hasPostedLately(v *visitor) bool {
	at := v.lastCurrent(w.chat)
	return time.Since(at) <= noteLife && at.After(w.relayLost)
}

// observe records what a running device shows. It returns the readable messages by their words.
func (w *denseWorld) observe(v *visitor) map[string]demes.MessageView {
	shown, isLoading := map[string]demes.MessageView{}, false
	for id, chat := range v.chats() {
		isLoading = isLoading || chat.History != nil
		if chat.Phase == demes.PhaseLive && !v.hasJoined(id) {
			v.joinedAt[id] = time.Now()
		}
		for _, other := range w.visitors {
			other.isAdmitted = other.isAdmitted || id == w.chat && other.isListedIn(chat)
		}
		all, _ := v.messages(id) // none if it is out
		for _, m := range all {
			v.listed[m.ID] = true
			if word, _, _ := strings.Cut(m.Text, " "); isReadable(m) {
				shown[word] = m
			}
		}
	}
	for _, it := range w.items {
		if m, isShown := it.in(shown); isShown {
			w.recordShown(v, it, m)
		}
	}
	v.isUnseen = !v.isRunning() || isLoading
	wasRejected := v.isRejected
	v.isRejected = !v.hasJoined(w.chat) && !v.hasNewLink && v.hasFailedJoin()
	if v.isRejected && !wasRejected {
		v.missedWelcome = !v.isAdmitted || !slices.ContainsFunc(w.visitors, w.hasPostedLately)
	}
	return shown
}

// in returns the message that shows an item, or a later edit of it.
func (it *item) in(shown map[string]demes.MessageView) (demes.MessageView, bool) {
	m, isShown := shown[it.word]
	if !isShown && it.replaced != nil {
		return it.replaced.in(shown)
	}
	return m, isShown
}

func (w *denseWorld) recordShown(v *visitor, it *item, m demes.MessageView) {
	if m.Position != nil && v.owner != it.author.owner && it.settledAt.IsZero() {
		it.settledAt = time.Now()
	}
	isOnlyItsEdit := m.StateMissing && len(m.Files) == 0
	if v.has(it) || it.kind == kindFile && (!hasWhole(m) || isOnlyItsEdit) {
		return
	}
	v.gotAt[it] = time.Now()
	w.judgeEarlier(v, it)
	if it.kind == kindFile {
		w.judgeContent(v, it, m)
	}
}

func (v *visitor) hasFailedJoin() bool {
	hasExpired := func(j demes.JoinView) bool { return j.ExpiresAt != nil && time.Now().After(*j.ExpiresAt) }
	return len(v.FailedJoins(ctx)) > 0 || slices.ContainsFunc(v.WaitingJoins(ctx), hasExpired)
}
