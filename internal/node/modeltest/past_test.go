package modeltest

import (
	"archive/zip"
	"bytes"
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

// oldChatSize is the length of the chat that the members export. Every fifth message is a photo.
const oldChatSize = 40

// oldExport is a part of that chat.
type oldExport struct {
	from, to int
	hasMedia bool
	zone     time.Duration
	by       *person
	view     demes.ImportView
}

func (e oldExport) archive() []byte {
	var out, text bytes.Buffer
	archive := zip.NewWriter(&out)
	for i := e.from; i < e.to; i++ {
		body := e.reads(i)
		switch {
		case body == "missing":
			body = "<Media omitted>"
		case strings.HasSuffix(body, ".bin"):
			file, _ := archive.Create(body)
			_, _ = file.Write([]byte(body))
			body += " (file attached)"
		}
		at := time.Date(1999, 1, 13, 9, i/2, 0, 0, time.UTC).Add(e.zone)
		fmt.Fprintf(&text, "%s - %s: %s\n", at.Format("02/01/2006, 15:04"), []string{"Mum", "Dad", "Gran"}[i%3], body)
	}
	file, _ := archive.Create("WhatsApp Chat.txt")
	_, _ = text.WriteTo(file)
	_ = archive.Close()
	return out.Bytes()
}

// reads returns what the export shows of a message.
func (e oldExport) reads(i int) string {
	switch {
	case i%5 != 0:
		return fmt.Sprint("old", i)
	case e.hasMedia:
		return fmt.Sprintf("photo%d.bin", i)
	}
	return "missing"
}

// pastWorld knows the exports that are imported, and not deleted.
type pastWorld struct {
	*world
	draw    *rand.Rand
	exports []oldExport
}

// importAny imports a part around the middle of the chat. Ben's phone is in another time zone.
func (w *pastWorld) importAny(d *device, share bool) {
	e := oldExport{from: w.draw.IntN(18), to: oldChatSize - w.draw.IntN(18), hasMedia: w.draw.IntN(2) == 0, by: d.owner}
	if d.owner == w.ben {
		e.zone = time.Hour
	}
	file := e.archive()
	var err error
	e.view, err = d.Import(ctx, w.chat, demes.NewImport{}, int64(len(file)), bytes.NewReader(file))
	w.must(err)
	w.tracef("%s imports %d to %d; media: %v, shared: %v, existing: %v", d.name, e.from, e.to, e.hasMedia, share, e.view.Existing)
	if e.view.Existing {
		w.checkPastOf(d, append(slices.Clone(w.exports), e))
		return
	}
	if share {
		e.view, err = d.ShareImport(ctx, w.chat, e.view.ID)
		w.must(err)
	}
	w.exports = append(w.exports, e)
	w.checkPasts()
}

func (w *pastWorld) deleteAny() {
	at := w.draw.IntN(len(w.exports))
	e := w.exports[at]
	d := e.by.devices[0]
	w.tracef("%s deletes %d to %d", d.name, e.from, e.to)
	w.must(d.DeleteImport(ctx, w.chat, e.view.ID, false))
	w.exports = slices.Delete(w.exports, at, at+1)
	w.checkPasts()
}

func (w *pastWorld) checkPasts() {
	w.pass(10 * time.Second)
	for _, d := range w.devices() {
		w.checkPastOf(d, w.exports)
	}
}

// checkPastOf demands the union of the exports that are shared or the device's own, in order.
func (w *pastWorld) checkPastOf(d *device, exports []oldExport) {
	want := make([]string, oldChatSize)
	for _, e := range exports {
		for i := e.from; i < e.to; i++ {
			isVisible := e.view.Message != "" || e.by == d.owner
			if isVisible && (want[i] == "" || e.hasMedia) {
				want[i] = e.reads(i)
			}
		}
	}
	page, err := d.Past(ctx, w.chat, demes.PastQuery{Limit: 1000})
	w.must(err)
	var got []string
	for _, m := range page.Messages {
		for _, f := range m.Files {
			m.Text = f.Name
		}
		got = append(got, cmp.Or(m.Text, "missing"))
	}
	if want := strings.Fields(strings.Join(want, " ")); !slices.Equal(got, want) {
		w.fatalf("the past of %s is\n%v, want\n%v", d.name, got, want)
	}
}

func TestThePastIsTheUnionOfTheImportsThatRemain(t *testing.T) {
	longtest.Only(t)
	for seed := range uint64(4) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			scene(t, func(base *world, _, _, ben, cy *device) {
				w := &pastWorld{world: base, draw: rand.New(rand.NewPCG(seed, 0))}
				for range 2 {
					for range 3 {
						w.importAny([]*device{ben, cy}[w.draw.IntN(2)], w.draw.IntN(3) > 0)
					}
					w.deleteAny()
				}
				restored := w.restoreNow(cy)
				w.checkPasts()
				w.importAny(restored, false)
			})
		})
	}
}
