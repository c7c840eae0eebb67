package modeltest

import (
	"bytes"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/demes-chat/demes"
)

// deleteHere deletes the group's newest file that a device shows, for its user alone.
func (w *denseWorld) deleteHere(v *visitor) {
	w.observe(v)
	for _, it := range slices.Backward(w.items) {
		if it.kind != kindFile || it.chat != w.chat || !v.listed[it.id] || v.deletedHere[it.id] {
			continue
		}
		id := w.eventID(demes.MessageView{ID: it.id})
		v.deletedHere[it.id] = w.requestDeletion(v, "deletes "+it.word+" here", func() error { return v.DeleteHere(ctx, w.chat, id) })
		return
	}
}

// requestDeletion is request for a local deletion. If that fails on a full disk, it hides its messages at once, and takes
// effect for their files only when it is persisted. A file that arrives in between is confirmed, and never shown.
func (w *denseWorld) requestDeletion(v *visitor, what string, call func() error) bool {
	return w.request(v, what, func() error {
		err := call()
		v.hasDeletedLate = v.hasDeletedLate || errors.Is(err, &demes.Error{Code: demes.CodeStorageFull})
		return err
	})
}

// sendAndTidyUp sends a file, and deletes it here at once.
func (w *denseWorld) sendAndTidyUp(v *visitor) {
	w.sendFile(v)
	if v.isRunning() {
		w.deleteHere(v)
	}
}

// clearHistory also hides what a late device has yet to load.
func (w *denseWorld) clearHistory(v *visitor) {
	clearShown := func() error {
		w.observe(v)
		return v.ClearHistory(ctx, w.chat)
	}
	if !w.requestDeletion(v, "clears the history", clearShown) {
		return
	}
	for _, it := range w.items {
		if it.chat == w.chat && (v.listed[it.id] || !slices.Contains(it.known, v)) {
			v.deletedHere[it.id] = true
		}
	}
}

func (w *denseWorld) hasDeleted(v *visitor, it *item) bool {
	return it.chat == w.chat && v.deletedHere[it.id]
}

// The relay is down while Ana tidies up, so her file is posted after a restart, without its message.
func TestDenseFileIsPostedAfterItsAuthorHasTidiedUp(t *testing.T) {
	for name, tidy := range map[string]deed{"delete": (*denseWorld).deleteHere, "clear": (*denseWorld).clearHistory} {
		t.Run(name, func(t *testing.T) {
			denseScene(t, mailSetup{}, func(w *denseWorld, _, ana, _, _ *visitor) {
				w.goOut(after(day, ana), func(*visitor) {
					w.troubleRelay("is down")
					w.sendFile(ana)
					w.pass(time.Second)
					tidy(w, ana)
					if len(ana.deletedHere) == 0 {
						w.fatalf("the scene needs a deletion")
					}
					ana.kill()
				})
				w.goOut(after(time.Hour, ana), nil)
			})
		})
	}
}

// Ben fetches the file over a link before Cy has posted it. Di must not have to wait for his repetition.
func TestDenseFileIsPostedAlthoughAMemberHasFetchedIt(t *testing.T) {
	denseScene(t, mailSetup{meets: true}, func(w *denseWorld, ben, _, cy, di *visitor) {
		w.goOut(after(day, di), nil)
		w.goOut(after(day, ben, cy), func(v *visitor) {
			if v == cy {
				w.troubleRelay("is down")
				w.sendAndTidyUp(cy)
				w.pass(time.Minute)
			}
		})
		w.goOut(after(time.Hour, cy), nil)
		w.goOut(after(day, di), nil)
	})
}

// Di would pass a chunk whose message is not in the mailbox, and have to ask for it at a further visit.
func TestDenseFileIsNotPostedBeforeItsMessage(t *testing.T) {
	denseScene(t, mailSetup{meets: true}, func(w *denseWorld, ben, _, cy, di *visitor) {
		w.goOut(outing{pause: day, present: []*visitor{cy, ben}, ending: killedPosting}, func(v *visitor) {
			if v == cy {
				w.sendFile(cy)
				w.pass(900 * time.Millisecond)
			}
		})
		for _, v := range []*visitor{di, cy, di} {
			w.goOut(after(day, v), nil)
		}
	})
}

// sendLargeFile sends one that only a link carries.
func (w *denseWorld) sendLargeFile(v *visitor) (id demes.EventID, content []byte) {
	content = noise(demes.MaxMailedInParts + 1)
	m, err := v.SendFile(ctx, w.chat, demes.NewFile{Name: "film.bin", Type: "application/octet-stream"}, int64(len(content)), bytes.NewReader(content), "")
	w.must(err)
	return w.eventID(m), content
}

func (w *denseWorld) requireFile(v *visitor, id demes.EventID, content []byte) {
	m, err := v.FindMessage(ctx, w.chat, id)
	w.must(err)
	if !hasWhole(m) {
		w.fatalf("%s lacks the file: %+v", v.name, m.Files)
	}
	w.judgeContent(v, &item{kind: kindFile, chat: w.chat, author: v, content: content}, m)
}

func (w *denseWorld) usedBy(d *device) int64 {
	space, err := d.Storage(ctx)
	w.must(err)
	return space.Used
}

func TestDenseServerKeepsAFileThatAReaderLacks(t *testing.T) {
	ways := map[string]func(w *denseWorld, cy *visitor, id demes.EventID){
		"deletes it": func(w *denseWorld, cy *visitor, id demes.EventID) { w.must(cy.DeleteHere(ctx, w.chat, id)) },
		"deletes the chat": func(w *denseWorld, cy *visitor, _ demes.EventID) {
			w.must(errors.Join(cy.CheckDelivered(ctx, w.chat), cy.DeleteChat(ctx, w.chat)))
			w.exits[cy.owner] = exit{time.Now(), false}
		},
	}
	for name, tidy := range ways {
		t.Run(name, func(t *testing.T) {
			denseScene(t, mailSetup{meets: true, hasServer: true}, func(w *denseWorld, ben, ana, cy, di *visitor) {
				var id demes.EventID
				var content []byte
				w.goOut(after(day, cy), func(*visitor) {
					id, content = w.sendLargeFile(cy)
					w.pass(time.Minute)
					tidy(w, cy, id)
					w.pass(time.Minute)
					if used := w.usedBy(cy.device); used > 0 {
						w.fatalf("Cy stores %d bytes, although the server has them", used)
					}
				})
				for _, v := range []*visitor{ben, ana, ben, di} {
					w.goOut(after(day, v), func(*visitor) {
						w.pass(time.Minute)
						w.requireFile(v, id, content)
					})
				}
			})
		})
	}
}

func TestDenseLeaverHandsOverItsFileFirst(t *testing.T) {
	denseScene(t, mailSetup{meets: true}, func(w *denseWorld, ben, ana, cy, _ *visitor) {
		var id demes.EventID
		var content []byte
		w.goOut(after(day, cy), func(*visitor) {
			id, content = w.sendLargeFile(cy)
			if err := cy.CheckDelivered(ctx, w.chat); !errors.Is(err, &demes.Error{Code: demes.CodeUndelivered}) {
				w.fatalf("Cy can delete the chat unasked: %v", err)
			}
			w.must(cy.LeaveChat(ctx, w.chat))
			w.exits[cy.owner] = exit{time.Now(), false}
		})
		for _, v := range []*visitor{ben, ana, ben, ana} {
			w.goOut(after(time.Hour, v), nil)
		}
		w.goOut(after(day, cy, ben), func(*visitor) { w.pass(time.Minute) })
		w.goOut(after(time.Hour, ben), func(*visitor) { w.requireFile(ben, id, content) })
	})
}

// Ben answers Cy's request for files, and is away until her receipt has expired. By then she has deleted them.
func TestDenseFileIsNotRepeatedForWhoHadItAndTidiedUp(t *testing.T) {
	denseScene(t, mailSetup{}, func(w *denseWorld, ben, ana, cy, di *visitor) {
		for range 3 {
			w.goOut(after(time.Hour, ana), w.sendFile)
		}
		w.goOut(after(time.Hour, ben, di), nil)
		w.goOut(after(12*day, ben), nil)
		w.goOut(after(6*day, cy), nil)
		w.goOut(after(time.Hour, ben), nil)
		w.goOut(after(time.Hour, ana, cy, di), nil)
		w.goOut(after(time.Hour, cy), w.clearHistory)
		w.pass(15 * day)
	})
}
