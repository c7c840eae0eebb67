package node_test

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/feature/export/transcript"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/wire"
)

// exportHas checks that an export verifies, what its page shows, and what neither the page nor the proof has.
func (p *party) exportHas(id demes.ChatID, part transcript.Part, shows, lacks []string) *transcript.Transcript {
	t := p.w.t
	t.Helper()
	time.Sleep(5 * time.Second)
	m, err := p.Transcript(t.Context(), id, part)
	p.ok(err)
	for _, file := range [][]byte{m.JSON(), m.HTML()} {
		m, err = transcript.Check(file)
		p.ok(err)
	}
	page, _, _ := strings.Cut(strings.NewReplacer("<bdi>", "", "</bdi>", "").Replace(string(m.HTML())), "<script")
	for _, text := range shows {
		if !strings.Contains(page, text) {
			t.Errorf("%+v lacks %q:\n%s", part, text, page)
		}
	}
	for _, text := range lacks {
		if strings.Contains(page, text) || slices.ContainsFunc(m.Entries(), func(p transcript.Proof) bool { return bytes.Contains(p.Plain, []byte(text)) }) {
			t.Errorf("%+v has %q", part, text)
		}
	}
	return m
}

func TestAnExportSaysWhatTheChatSays(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, ctx := newWorld(t), t.Context()
		w.files = true
		id, all := w.group("Ann", "Bo", "Cy")
		ann, bo, cy := all[0], all[1], all[2]
		laptop := w.secondDevice(bo, id)
		boat := ann.writes(id, "Keep the boat?")
		if m := ann.exportHas(id, transcript.Part{}, nil, nil); m.Format != transcript.Format {
			t.Errorf("a plain export has format %d, which earlier releases cannot verify", m.Format)
		}
		code := bo.answers(id, boat, "the code is x4711")
		w.settled(id, 2, all...)
		r := newRepeater(ann, id) // a poll is 3, and "status" 4
		w.settled(id, 4, ann, bo, cy, laptop)
		bo.ok(errors.Join(
			cy.React(ctx, id, code, "🦆", true), bo.React(ctx, id, boat, "👎", true), bo.React(ctx, id, boat, "👎", false), bo.React(ctx, id, boat, "👍", true),
			laptop.EditMessage(ctx, id, code, "or x4712"), laptop.EditMessage(ctx, id, code, "Agreed"),
			cy.Choose(ctx, id, r.poll, demes.Choice{Text: "a"}), cy.Choose(ctx, id, r.poll, demes.Choice{Text: "b"}), ann.Retitle(ctx, id, "Later"), ann.Retitle(ctx, id, "Ducks"),
		))
		time.Sleep(time.Second)
		ann.ok(ann.ClosePoll(ctx, id, r.poll))
		shows := []string{"In reply to 1, Ann: Keep the boat?", "Agreed", "👍 Bo", "🦆 Cy", "b: Cy", "Closed by Ann"}
		ann.exportHas(id, transcript.Part{}, shows, []string{"x471", "👎"})
		ann.exportHas(id, transcript.Part{Hide: []uint64{1}}, []string{"In reply to 1, Ann"}, []string{"boat", "👍"})
		m := ann.exportHas(id, transcript.Part{To: 3, Signed: true}, shows, []string{"x471", "status", "Later"})
		if witnesses := m.Witnesses(); len(witnesses) != 3 {
			t.Errorf("three people have written, and the witnesses are %v", witnesses)
		}
		votes := slices.DeleteFunc(slices.Clone(m.Entries()), func(p transcript.Proof) bool { return wire.AmendIn(p.Plain).GetAction() == nil })
		if _, last, hidden := m.Range(); last != 3 || hidden != 0 || len(votes) != 1 {
			t.Errorf("the part ends at %d, hides %d and has %d votes", last, hidden, len(votes))
		}
		if _, err := transcript.Check(bytes.Replace(m.HTML(), []byte("<bdi>🦆</bdi> <bdi>Cy"), []byte("<bdi>🦆</bdi> <bdi>Bo"), 1)); err == nil {
			t.Error("a reaction can be given to somebody else")
		}

		w.letIn(id, ann, w.add("Dee"))
		cy.close()
		ann.exportHas(id, transcript.Part{From: 2, Signed: true},
			[]string{"not in this file", "Cy did not sign: they were not online", "Dee did not sign: the file begins before they joined"}, []string{"Bo did not"})
		bo.kill()
		laptop.kill()
		ann.restart()
		ann.ok(ann.EditMessage(ctx, id, boat, "Never mind"))
		ann.exportHas(id, transcript.Part{To: 1}, nil, []string{"boat"})
	})
}

func TestThePlaceOfWhoIsGonePassesToTheNext(t *testing.T) {
	longtest.OrRace(t)
	synctest.Test(t, func(t *testing.T) {
		w, ctx := newWorld(t), t.Context()
		id, all := w.group("Ann", "Bo", "Cy")
		ann, bo, cy := all[0], all[1], all[2]
		open, closed := newRepeater(ann, id).poll, newRepeater(ann, id).poll
		claims := func(p *party, list demes.EventID) {
			time.Sleep(5 * time.Second)
			p.ok(p.Choose(ctx, id, list, demes.Choice{Text: "a"}))
			time.Sleep(time.Second)
		}
		inLine := func(list demes.EventID, want ...*party) {
			t.Helper()
			for _, p := range []*party{ann, bo} {
				option := p.message(id, list.String()).Poll.Options[0]
				if got := slices.Concat(option.By, option.Late); !slices.EqualFunc(got, want, func(a string, p *party) bool { return a == p.person().String() }) {
					t.Errorf("%s sees %v in line", p.name, got)
				}
			}
		}
		for _, list := range []demes.EventID{open, closed} {
			claims(cy, list)
			claims(bo, list)
		}
		ann.ok(ann.ClosePoll(ctx, id, closed))
		ann.remove(id, cy.device())
		ann.exportHas(id, transcript.Part{}, []string{"a: Bo<", "a: Cy (next in line: Bo)"}, nil)
		inLine(open, bo)
		inLine(closed, cy, bo)
		if !bo.toldOf(open.String(), func(m demes.MessageView) bool { return slices.Contains(m.Poll.Options[0].By, bo.person().String()) }) {
			t.Error("Bo's page is not told that he has the place")
		}
		cy.comesBy(ann, id, true)
		inLine(open, bo)
		claims(cy, open)
		inLine(open, bo, cy)
		bo.ok(bo.LeaveChat(ctx, id))
		ann.exportHas(id, transcript.Part{}, []string{"a: Cy<"}, nil)
	})
}
