package node_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// minuted is a chat with an edit, a deletion, a vote and hostile texts, and its file.
func minuted(t *testing.T) (w *world, id demes.ChatID, all []*party) {
	w = newWorld(t)
	w.files = true
	id, all = w.group("Ann", "Bo", "<i>Cem")
	ctx := context.Background()
	say := func(by int, text string) demes.EventID {
		sent := all[by].say(id, text)
		w.until("all have it", func() bool {
			return !slices.ContainsFunc(all, func(p *party) bool { return p.message(id, sent.ID).Position == nil })
		})
		return eventID(t, sent.ID)
	}
	say(0, "We vote on the budget")
	secret := say(1, "the gossip in between")
	if err := all[1].EditMessage(ctx, id, secret, "the worse gossip"); err != nil {
		t.Fatal(err)
	}
	say(2, `</script><script>alert(1)</script><img src=x onerror=alert(1)>`)
	gone := say(0, "deleted words")
	if err := all[0].DeleteMessage(ctx, id, gone); err != nil {
		t.Fatal(err)
	}
	poll, err := all[0].SendPoll(ctx, id, demes.NewPoll{Question: "Budget?", Options: []string{"yes", "no"}}, "")
	if err != nil {
		t.Fatal(err)
	}
	w.settled(id, 5, all...)
	if err := all[1].Choose(ctx, id, eventID(t, poll.ID), demes.Choice{Text: "yes"}); err != nil {
		t.Fatal(err)
	}
	w.until("the vote is settled", func() bool { return len(all[2].message(id, poll.ID).Poll.Options[0].By) == 1 })
	say(1, "thanks")
	say(2, "bye")
	return w, id, all
}

func TestAnExportProvesItself(t *testing.T) {
	longtest.Only(t)
	_, id, all := minuted(t)
	for _, part := range []transcript.Part{{}, {From: 2, To: 6}, {Hide: []uint64{2}}} {
		m, err := all[2].Transcript(context.Background(), id, part)
		if err != nil {
			t.Fatalf("%+v: %v", part, err)
		}
		for kind, file := range map[string][]byte{"a page": m.HTML(), "lines": m.JSON()} {
			back, err := transcript.Check(file)
			if err != nil {
				t.Fatalf("%+v as %s: %v", part, kind, err)
			}
			if len(back.Witnesses()) < 2 {
				t.Errorf("%+v as %s: only %v vouch for it", part, kind, back.Witnesses())
			}
			text := string(file)
			for _, word := range []string{"deleted words", "<script>alert", "<img", "<i>"} {
				if strings.Contains(text, word) {
					t.Errorf("%+v as %s contains %q", part, kind, word)
				}
			}
			if shown := strings.Contains(text, "worse gossip"); shown != (part.Hide == nil) {
				t.Errorf("%+v as %s: the gossip is shown: %v", part, kind, shown)
			}
		}
		var seen []string
		for _, message := range m.Messages {
			seen = append(seen, fmt.Sprint(message.Position, message.Hidden))
		}
		if want := map[bool]string{true: "[2 false 3 false 4 true 5 false 6 false]", false: "[1 false 2 false 3 false 4 true 5 false 6 false 7 false]"}[part.From == 2]; part.Hide == nil && fmt.Sprint(seen) != want {
			t.Errorf("%+v has %v, want %s", part, seen, want)
		}
	}
}

// TestAChangedExportIsNoticed changes a file in the ways in which a liar would.
func TestAChangedExportIsNoticed(t *testing.T) {
	longtest.OrRace(t)
	_, id, all := minuted(t)
	m, err := all[0].Transcript(context.Background(), id, transcript.Part{From: 2})
	if err != nil {
		t.Fatal(err)
	}
	// again writes the file anew from changed proofs, as a liar with this program could.
	again := func(change func(h *transcript.Header, entries []transcript.Proof) []transcript.Proof) []byte {
		header := m.Header
		entries := change(&header, slices.Clone(m.Entries()))
		lied, err := transcript.Read(header, entries)
		if err != nil {
			return nil // it does not even get that far
		}
		return lied.JSON()
	}
	said := -1 // the first message
	for i, p := range m.Entries() {
		if said < 0 && len(p.Plain) > 0 {
			said = i
		}
	}
	signed, err := all[0].Transcript(context.Background(), id, transcript.Part{From: 2, Signed: true})
	if err != nil {
		t.Fatal(err)
	}
	// signedAgain is again for a file that members have signed.
	signedAgain := func(change func(h *transcript.Header, entries []transcript.Proof)) []byte {
		m = signed
		return again(func(h *transcript.Header, entries []transcript.Proof) []transcript.Proof {
			change(h, entries)
			return entries
		})
	}
	for name, file := range map[string][]byte{
		"what had an effect, in a signed file": signedAgain(func(_ *transcript.Header, entries []transcript.Proof) { entries[said].Void = "right" }),
		"the numbers, in a signed file":        signedAgain(func(h *transcript.Header, _ []transcript.Proof) { h.Position++ }),
		"a signature":                          signedAgain(func(h *transcript.Header, _ []transcript.Proof) { h.Signed[0].Device = h.Signed[1].Device }),
		"a word in the page":                   bytes.Replace(m.HTML(), []byte("thanks</p>"), []byte("no thanks</p>"), 1),
		"a word in the lines":                  bytes.Replace(m.JSON(), []byte(`"thanks"`), []byte(`"no thanks"`), 1),
		"the author":                           bytes.Replace(m.JSON(), []byte(`"author":"Bo"`), []byte(`"author":"Ann"`), 1),
		"a script in the page":                 append(m.HTML(), "<script>alert(1)</script>"...),
		"the last line is gone":                m.JSON()[:bytes.LastIndexByte(bytes.TrimSpace(m.JSON()), '\n')/2],
		"an entry is left out": again(func(_ *transcript.Header, entries []transcript.Proof) []transcript.Proof {
			return slices.Delete(entries, said, said+1)
		}),
		"two entries change places": again(func(_ *transcript.Header, entries []transcript.Proof) []transcript.Proof {
			entries[said], entries[said+1] = entries[said+1], entries[said]
			return entries
		}),
		"another time": again(func(_ *transcript.Header, entries []transcript.Proof) []transcript.Proof {
			entries[said].LogMs++
			return entries
		}),
		"another text": again(func(_ *transcript.Header, entries []transcript.Proof) []transcript.Proof {
			entries[said].Plain = slices.Clone(entries[said].Plain)
			entries[said].Plain[len(entries[said].Plain)-1] ^= 1
			return entries
		}),
		"no file at all": json.RawMessage(`{}`),
	} {
		if bytes.Equal(file, m.HTML()) || bytes.Equal(file, m.JSON()) {
			t.Errorf("%s: the file was not changed", name)
		}
		if _, err := transcript.Check(file); err == nil {
			t.Errorf("%s: nobody notices", name)
		}
	}
}

func TestMembersWhoAreThereSignAnExport(t *testing.T) {
	longtest.OrRace(t)
	w, id, all := minuted(t)
	signers := func(part transcript.Part) string {
		part.Signed = true
		m, err := all[0].Transcript(context.Background(), id, part)
		if err != nil {
			t.Fatal(err)
		}
		file, err := transcript.Check(m.HTML())
		if err != nil {
			t.Fatal(err)
		}
		var names []string
		for _, signer := range file.Signers {
			if signer.Account == "" {
				t.Errorf("the account of %s is not proven", signer.Name)
			}
			names = append(names, signer.Name)
		}
		slices.Sort(names)
		return fmt.Sprint(names)
	}
	for _, part := range []transcript.Part{{}, {From: 2, To: 5}, {Hide: []uint64{2}}} {
		if got := signers(part); got != "[<i>Cem Ann Bo]" {
			t.Errorf("%+v is signed by %s, want all three", part, got)
		}
	}
	all[1].close()
	w.until("Ann sees that Bo is gone", func() bool { return all[0].online(id) == 2 })
	if got := signers(transcript.Part{}); got != "[<i>Cem Ann]" {
		t.Errorf("without Bo it is signed by %s", got)
	}
}

// The log of a latecomer may begin with a message, and then it has only the head before that.
func TestALatecomerSignsFromItsFirstMessageOn(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.files = true
		id, all := w.group("Ann", "Bo", "Cem")
		ann, late := all[0], w.add("Di")
		ann.say(id, "before")
		w.haveSettled(id, all, "before")
		late.comesBy(ann, id, false)
		late.say(id, "hello")
		w.haveSettled(id, append(all, late), "hello")
		for _, exporter := range []*party{late, ann} {
			w.until("the exporter reaches the others", func() bool {
				v := exporter.chat(id)
				return !slices.ContainsFunc(v.Members, func(m demes.MemberView) bool { return m.Path == nil && m.Device != v.Me })
			})
			m, err := exporter.Transcript(t.Context(), id, transcript.Part{From: 2, Signed: true})
			if err != nil {
				t.Fatal(err)
			}
			if len(m.Signers) != 4 {
				t.Errorf("it lacks signatures: %v", m.Gaps())
			}
			lines := bytes.SplitAfter(m.JSON(), []byte("\n"))
			if _, err := transcript.Check(bytes.Join(lines[:len(lines)-2], nil)); err == nil || !strings.Contains(err.Error(), "its end is missing") {
				t.Errorf("without its last line: %v", err)
			}
		}
	})
}

// TestAnExportKeepsSecrets looks into the proofs, which nobody reads in the page.
func TestAnExportKeepsSecrets(t *testing.T) {
	longtest.OrRace(t)
	w := newWorld(t)
	w.files = true
	id, all := w.group("Ann", "Bo")
	ann, ctx := all[0], context.Background()
	before := ann.say(id, "before the part")
	w.settled(id, 1, all...)
	sent, err := ann.SendFile(ctx, id, demes.NewFile{Name: "duck.txt", Type: "text/plain", Caption: "old caption"}, -1, strings.NewReader("quack"), "")
	if err != nil {
		t.Fatal(err)
	}
	w.settled(id, 2, all...)
	for target, text := range map[string]string{before.ID: "gossip", sent.ID: "new caption"} {
		if err := ann.EditMessage(ctx, id, eventID(t, target), text); err != nil {
			t.Fatal(err)
		}
		w.until("Bo sees "+text, func() bool { return all[1].message(id, target).Text == text })
	}
	ann.say(id, "the end")
	w.settled(id, 3, all...)
	m, err := ann.Transcript(ctx, id, transcript.Part{From: 2})
	if err != nil {
		t.Fatal(err)
	}
	file, err := transcript.Check(m.HTML())
	if err != nil {
		t.Fatal(err)
	}
	if got := file.Messages[0]; got.Text != "new caption" || !got.Edited || got.Hidden {
		t.Errorf("the message is shown as %+v", got)
	}
	for _, p := range file.Entries() {
		sealed := &wire.Message{}
		if err := wire.Unmarshal(p.Plain, sealed); err != nil {
			t.Fatal(err)
		}
		if len(sealed.GetFileKeys()) > 0 {
			t.Error("the file has the key of a file in the chat")
		}
		for _, secret := range []string{"old caption", "gossip"} {
			if bytes.Contains(p.Plain, []byte(secret)) {
				t.Errorf("the file has the text %q, which the page does not show", secret)
			}
		}
	}
}
