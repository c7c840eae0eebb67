package modeltest

import (
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/demes-chat/demes"
)

// The model records what users did, and what follows from that. It never looks into a node. Each text has a word
// that occurs nowhere else, by which the checks recognize it wherever it shows.

// person is a user with their devices.
type person struct {
	name    string
	account demes.AccountID
	devices []*device // that are not lost
	made    int       // how many devices they have had
	lost    []demes.DeviceID

	wantsIn     bool            // whether they should be in the group
	membership  *decision       // that made it so
	inSince     int             // the step since which they are certainly a member; never: they are not
	outSince    int             // the same for being out
	exits       int             // how often they have left
	hasBlocked  bool            // somebody, at some time
	hasReturned bool            // they may have been out, and so lack a part of the log
	had         map[string]bool // the ids of the messages that their lost devices showed
	backup      *backup         // the latest
}

const never = 1 << 30

// decision is one action of a user. The model relies on it only while it holds.
type decision struct {
	by       *device
	step     int
	void     bool // it may or may not take effect: its call was killed, or its device lost, or its person out
	synced   bool // all devices have been online together since
	isChange bool // of a message, which a backup has to carry
}

func (d *decision) holds() bool { return d != nil && !d.void }

// follows reports whether the decision is certain to be ordered after another one.
func (d *decision) follows(other *decision) bool { return other.synced || other.by == d.by }

// message is a text, file, poll, app or shared import in the group.
type message struct {
	id      string   // empty until a device has shown it
	words   []string // of the first text, and of each edit
	file    []byte   // what a receiver must get; nil: there is no file
	sent    *decision
	edits   []*decision // for words[1:]
	ordered bool        // each edit follows those before it
	deleted *decision   // the first deletion that holds, or any
	expires bool        // a timer may apply to it

	writtenAt time.Time
	schedule  *schedule // nil: it was sent at once
	isImport  bool
}

// schedule is the plan to send a message later.
type schedule struct {
	id        string
	sender    *device
	at        time.Time
	cancelled *decision
	unheard   bool // the sender may not have learned of the cancellation in time
}

// sideMessage is a text in a private chat, or a note to self.
type sideMessage struct {
	word   string
	reader *device // that must find it
	sent   *decision
}

type backup struct {
	file        []byte
	of          *device
	step        int
	deletesHere bool
}

var wordPattern = regexp.MustCompile(`zq\d{4}x`)

func (w *world) newWord() string {
	w.words++
	return fmt.Sprintf("zq%04dx", w.words)
}

// decide records the outcome of a call on a device. It returns nil if the node has refused.
func (w *world) decide(d *device, err error) *decision {
	killed := d.disk.isKilled()
	if err != nil && !killed {
		w.refused(d, err)
		return nil
	}
	w.decisions++
	made := &decision{by: d, step: w.step, void: err != nil || d.owner.inSince == never}
	w.unsynced = append(w.unsynced, made)
	return made
}

// voidUnsynced stops relying on some of the decisions that other devices may not know yet.
func (w *world) voidUnsynced(which func(*decision) bool) {
	delivered := w.deliveredToBen()
	for _, d := range w.unsynced {
		d.void = d.void || which(d) && !delivered[d]
	}
}

// deliveredToBen returns the decisions to send the recent messages that Ben has settled, with their files.
func (w *world) deliveredToBen() map[*decision]bool {
	delivered := map[*decision]bool{}
	if !w.founder().isRunning() {
		return delivered
	}
	page, _, _ := w.founder().Messages(ctx, w.chat, 0, 0, stepsPerRun)
	for _, v := range page {
		m := w.modelOf(v)
		isWhole := v.Position != nil && (len(v.Files) == 0 || v.Files[0].Here)
		if m != nil && isWhole {
			delivered[m.sent] = true
		}
	}
	return delivered
}

// addMessage records a message with its first word, unless the node has refused it.
func (w *world) addMessage(word string, sent *decision) *message {
	m := &message{words: []string{word}, sent: sent, ordered: true, expires: w.timerMayRun, writtenAt: time.Now()}
	if sent == nil {
		w.refusedWords = append(w.refusedWords, word)
		return m
	}
	sent.void = sent.void || w.postingMayBeClosed && sent.by.owner != w.ben
	w.messages = append(w.messages, m)
	w.byWord[word] = m
	return m
}

func (m *message) recordEdit(word string, edit *decision) {
	m.ordered = m.ordered && !slices.ContainsFunc(m.edits, func(earlier *decision) bool { return !edit.follows(earlier) })
	m.words, m.edits = append(m.words, word), append(m.edits, edit)
}

func (m *message) recordDeletion(deletion *decision) {
	if deletion != nil && !m.deleted.holds() {
		deletion.isChange = true
		m.deleted = deletion
	}
}

// currentWord returns the word that the message must show; empty if the model cannot tell.
func (m *message) currentWord() string {
	if !m.ordered || slices.ContainsFunc(m.edits, func(edit *decision) bool { return !edit.holds() }) {
		return ""
	}
	return m.words[len(m.words)-1]
}

// modelOf returns the message that a view shows; nil if the view has no word of the model.
func (w *world) modelOf(v demes.MessageView) *message {
	m := w.byWord[wordPattern.FindString(v.Text)]
	if m != nil && m.id == "" {
		m.id = v.ID
	}
	return m
}

// setMembership records that a person joins, leaves or is removed.
func (w *world) setMembership(p *person, in bool, made *decision) {
	if made == nil {
		return
	}
	w.voidUnsynced(func(d *decision) bool { return d.by.owner == p && d != made })
	p.hasReturned = p.hasReturned || !in
	p.wantsIn, p.membership, p.inSince, p.outSince = in, made, never, never
}
