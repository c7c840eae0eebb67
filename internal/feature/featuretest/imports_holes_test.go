package featuretest

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"image"
	"image/jpeg"
	"io"
	"math/rand/v2"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/files/geotag"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

// said is a message of the old chat. Every text and file occurs once in it.
type said struct {
	at         time.Time
	author     int
	text, file string
}

// drawPhoto returns a photo with a place, which sharing removes. All have the same size.
func drawPhoto(r *rand.Rand, number int) string {
	var pixels bytes.Buffer
	_ = jpeg.Encode(&pixels, image.NewGray(image.Rect(0, 0, 8, 8)), nil)
	data := pixels.Bytes()
	const quantisation = 10 // an offset within the first table
	data[quantisation], data[quantisation+1] = byte(1+number%200), byte(1+number/200)
	return string(data[:2]) + fmt.Sprintf("\xff\xfe\x00\x0fGPS %09d", r.IntN(1e9)) + string(data[2:])
}

func drawOldChat(r *rand.Rand) (all []said) {
	at := time.Date(2024, 3, 20, 9, 0, 0, 0, time.UTC)
	for len(all) < 80 {
		at = at.Add([]time.Duration{0, time.Minute, 7 * time.Minute, 30 * time.Hour}[r.IntN(4)])
		author := r.IntN(3)
		if r.IntN(3) > 0 {
			all = append(all, said{at: at, author: author, text: fmt.Sprintf("text %d", len(all))})
			continue
		}
		for range 1 + r.IntN(5) {
			one := said{at: at, author: author, file: drawPhoto(r, len(all))}
			if r.IntN(3) == 0 {
				one.text = fmt.Sprintf("caption %d", len(all))
			}
			all = append(all, one)
		}
	}
	return all
}

// phone writes the parts of an export.
type phone func(messages []said, names []string) map[string]string

func androidExport(messages []said, names []string) map[string]string {
	var text strings.Builder
	parts := map[string]string{}
	for i, m := range messages {
		body := m.text
		switch name := fmt.Sprintf("IMG-20240320-WA%04d.jpg", i); {
		case m.file == lacking:
			body = strings.TrimSpace("<Media omitted>\n" + m.text)
		case m.file != "":
			body, parts[name] = strings.TrimSpace(name+" (file attached)\n"+m.text), m.file
		}
		fmt.Fprintf(&text, "%s - %s: %s\n", m.at.Format("02/01/2006, 15:04"), names[m.author], body)
	}
	parts["WhatsApp Chat with Family.txt"] = text.String()
	return parts
}

func iPhoneExport(messages []said, names []string) map[string]string {
	var text strings.Builder
	parts := map[string]string{}
	for i, m := range messages {
		mark, body := "\u200e", m.text
		switch name := fmt.Sprintf("%08d-PHOTO.jpg", i); m.file {
		case "":
			mark = ""
		case lacking:
			body = strings.TrimSpace(m.text + " \u200eimage omitted")
		default:
			body, parts[name] = strings.TrimSpace(m.text+" \u200e<attached: "+name+">"), m.file
		}
		fmt.Fprintf(&text, "%s[%s] %s: %s\r\n", mark, m.at.Format("02.01.06, 15:04:05"), names[m.author], body)
	}
	parts["_chat.txt"] = text.String()
	return parts
}

func telegramExport(messages []said, names []string) map[string]string {
	var all []map[string]any
	parts := map[string]string{}
	for i, m := range messages {
		one := map[string]any{"id": i, "type": "message", "date": m.at.Format("2006-01-02T15:04:05"), "date_unixtime": fmt.Sprint(m.at.Unix()), "from": names[m.author], "text": m.text}
		switch name := fmt.Sprintf("photos/photo_%d.jpg", i); {
		case m.file == lacking:
			one["photo"] = "(File not included. Change data exporting settings to download.)"
		case m.file != "":
			one["photo"], parts[name] = name, m.file
		}
		all = append(all, one)
	}
	data, _ := json.Marshal(map[string]any{"name": "Family", "messages": all})
	parts["result.json"] = string(data)
	return parts
}

// lacking stands for a file that a phone does not have.
const lacking = "lacking"

// drawExport returns what one phone has of the chat: with holes, without some files or captions, in its own zone.
func drawExport(r *rand.Rand, chat []said) (kept []said) {
	holes, lostFiles, lostCaptions := r.IntN(35), []int{0, 20, 100}[r.IntN(3)], []int{0, 0, 50, 100}[r.IntN(4)]
	zone := time.Duration(r.IntN(3)) * 330 * time.Minute
	for _, m := range chat[r.IntN(15) : len(chat)-r.IntN(15)] {
		m.at = m.at.Add(zone)
		if m.file != "" && r.IntN(100) < lostCaptions {
			m.text = ""
		}
		if m.file != "" && r.IntN(100) < lostFiles {
			m.file = lacking
		}
		if r.IntN(100) >= holes {
			kept = append(kept, m)
		}
	}
	return kept
}

// contents counts texts, and files by their content without the place.
type contents map[string]int

func (c contents) add(text, file string) {
	if text != "" {
		c[text]++
	}
	if file != "" && file != lacking {
		c[fmt.Sprintf("file %.6x", sha256.Sum256(geotag.CleanPicture([]byte(file))))]++
	}
}

func (w *importWorld) wantEachOnce(p *nodetest.Person, chat demes.ChatID, wentIn contents) {
	w.t.Helper()
	got := contents{}
	w.must(p.WalkPast(ctx, chat, func(v demes.MessageView, open func() (*io.SectionReader, error)) error {
		var file []byte
		if len(v.Files) > 0 {
			content, err := open()
			w.must(err)
			file, _ = io.ReadAll(content)
		}
		got.add(v.Text, string(file))
		return nil
	}))
	for content := range wentIn {
		if got[content] != 1 {
			w.t.Errorf("%s has %q %d times", p.Name, content, got[content])
		}
	}
	if len(got) != len(wentIn) {
		w.t.Errorf("%s has %d texts and files, and %d went in", p.Name, len(got), len(wentIn))
	}
}

func TestEveryTextAndFileComesOutOnce(t *testing.T) {
	longtest.AndRace(t)
	seeds := uint64(4)
	if os.Getenv("DEMES_LONG") != "" {
		seeds = 200
	}
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inImportWorld(t, func(w *importWorld) {
				r := rand.New(rand.NewPCG(seed, 0))
				chat, wentIn := drawOldChat(r), contents{}
				for range 2 + r.IntN(3) {
					messages := drawExport(r, chat)
					for _, m := range messages {
						wentIn.add(m.text, m.file)
					}
					write := []phone{androidExport, iPhoneExport, telegramExport}[r.IntN(3)]
					names := [][]string{{"Ana", "Ben", "Cy"}, {"Mum", "Ben Ek", "Cy"}}[r.IntN(2)]
					importer := []*nodetest.Person{w.ann, w.bo}[r.IntN(2)]
					w.imports(importer, zipOf(write(messages, names)), demes.NewImport{Dates: demes.DayFirst, Share: true})
					time.Sleep(time.Duration(r.IntN(2)) * 5 * time.Second) // or the next importer lacks this one
				}
				time.Sleep(30 * time.Second)
				w.wantEachOnce(w.ann, w.chat, wentIn)
				w.wantEachOnce(w.bo, w.chat, wentIn)

				photo := drawPhoto(r, 1000)
				w.Settle(w.chat, w.bo.Share(w.chat, demes.NewFile{Name: "né.jpg", Type: "image/jpeg", Caption: "**new**"}, []byte(photo)), w.ann, w.bo)
				wentIn.add("**new**", photo)
				saved := w.saved(w.ann, seed%4 != 3)
				if seed%2 == 1 {
					saved = zippedAgain(unzipped(w.t, saved))
				}
				cy, elsewhere := w.importsElsewhere(saved)
				w.wantEachOnce(cy, elsewhere, wentIn)
			})
		})
	}
}
