package featuretest

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"image"
	"image/jpeg"
	"io"
	"testing"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/courier"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/node/nodetest"
	"github.com/demes-chat/demes/internal/nostr/relaytest"
)

func noise(size int) []byte {
	out := make([]byte, size)
	_, _ = rand.Read(out)
	return out
}

// shares sends a file that is no picture.
func (w *mailWorld) shares(p *nodetest.Person, name string, content []byte) func() {
	return func() { p.Share(w.chat, demes.NewFile{Name: name, Type: "application/pdf"}, content) }
}

// file returns a file of the chat as somebody is shown it.
func (w *mailWorld) file(p *nodetest.Person, name string) demes.FileView {
	w.t.Helper()
	for _, m := range w.messages(p) {
		for _, f := range m.Files {
			if f.Name == name {
				return f
			}
		}
	}
	w.t.Fatalf("%s sees no file %s\n%s", p.Name, name, w)
	return demes.FileView{}
}

func (w *mailWorld) read(p *nodetest.Person, id string) []byte {
	w.t.Helper()
	hash, err := demes.ParseHash(id)
	w.must(err)
	_, reader, err := p.OpenFile(ctx, w.chat, hash)
	w.must(err)
	defer reader.Close()
	content, err := io.ReadAll(reader)
	w.must(err)
	return content
}

// has checks that somebody stores a file, and that it waits for nothing.
func (w *mailWorld) has(p *nodetest.Person, name string, content []byte) func() {
	return func() {
		w.t.Helper()
		f := w.file(p, name)
		if !f.Here || f.Waits != "" {
			w.t.Fatalf("%s has %s: %v, and it waits for %q", p.Name, name, f.Here, f.Waits)
		}
		if !bytes.Equal(w.read(p, f.ID), content) {
			w.t.Fatalf("%s reads other bytes of %s", p.Name, name)
		}
	}
}

// waits checks what a file waits for.
func (w *mailWorld) waits(p *nodetest.Person, name string, want demes.FileWait) func() {
	return func() {
		w.t.Helper()
		if got := w.file(p, name).Waits; got != want {
			w.t.Fatalf("for %s, %s waits for %q, want %q", p.Name, name, got, want)
		}
	}
}

func pause(d time.Duration) func() { return func() { time.Sleep(d) } }

// postsLittle checks that the first relay stores no file of 100 kB or more while do runs.
func (w *mailWorld) postsLittle(what string, do func()) {
	w.t.Helper()
	before := w.relays[0].Stats().Bytes
	do()
	if grown := w.relays[0].Stats().Bytes - before; grown >= 100_000 {
		w.t.Fatalf("%s: a relay has got %d bytes", what, grown)
	}
}

// inPair runs a test with two offline members of a chat that has a mailbox.
func inPair(t *testing.T, test func(w *mailWorld, ana, ben *nodetest.Person)) {
	inMailWorld(t, func(w *mailWorld) {
		ana, ben := w.person("Ana"), w.person("Ben")
		w.together(ana, ben)
		test(w, ana, ben)
	})
}

func TestSmallFilesArriveByMailAndArePostedOnce(t *testing.T) {
	inMailWorld(t, func(w *mailWorld) {
		ana, ben, cy := w.person("Ana"), w.person("Ben"), w.person("Cy")
		w.together(ana, ben, cy)
		files := map[string][]byte{"empty": {}, "ticket": noise(69), "voice": noise(21_000), "largest": noise(demes.MaxMailedFile)}
		w.visit(ana, func() {
			var album []demes.Hash
			for name, content := range files {
				f, err := ana.Upload(ctx, demes.NewFile{Name: name, Type: "application/pdf"}, int64(len(content)), bytes.NewReader(content))
				w.must(err)
				id, _ := demes.ParseHash(f.ID)
				album = append(album, id)
			}
			sent, err := ana.SendFiles(ctx, w.chat, album, "", nil, "")
			w.must(err)
			if sent.Files[0].Waits != demes.WaitsForPosting {
				t.Errorf("a file that was just sent waits for %q", sent.Files[0].Waits)
			}
		}, w.shares(ana, "large", noise(demes.MaxMailedInParts+1)), pause(5*time.Second), w.waits(ana, "largest", ""), w.waits(ana, "large", demes.WaitsForConnection))
		w.postsLittle("after the first post", func() {
			w.visit(ana)
			for _, reader := range []*nodetest.Person{ben, cy} {
				w.visit(reader, func() {
					for name, content := range files {
						w.has(reader, name, content)()
					}
					if f := w.file(reader, "large"); f.Waits != demes.WaitsForConnection || f.WaitsFor.Name != "Ana" {
						t.Errorf("the large file waits for %q of %v", f.Waits, f.WaitsFor)
					}
				})
			}
			w.visit(ana, func() {
				if copies := w.file(ana, "voice").Copies; copies != 3 {
					t.Errorf("Ana knows of %d copies, want 3", copies)
				}
			})
			time.Sleep(8 * day)
			w.visit(ana)
		})
		ana.Start()
		ben.Start()
		time.Sleep(time.Minute)
		w.waits(ben, "large", "")()
	})
}

func TestMembersWhoAreTogetherPostNoFiles(t *testing.T) {
	longtest.OrRace(t)
	inPair(t, func(w *mailWorld, ana, ben *nodetest.Person) {
		ana.Start()
		ben.Start()
		w.Ready(w.chat, ana, ben)
		content := noise(200_000)
		w.postsLittle("with everybody connected", func() {
			w.shares(ana, "a", content)()
			time.Sleep(time.Minute)
			w.has(ben, "a", content)()
			ben.Kill()
			time.Sleep(20 * time.Minute)
		})
		posts := w.relays[0].Stats().Posts
		time.Sleep(2 * time.Hour)
		if more := w.relays[0].Stats().Posts - posts; more != 0 {
			t.Errorf("a silent chat has posted %d notes", more)
		}
	})
}

func TestAFileIsPostedAgainIfTheRelaysLoseIt(t *testing.T) {
	longtest.OrRace(t)
	for name, lose := range map[string]func(*mailWorld){"wiped": (*mailWorld).forget, "expired": func(*mailWorld) { time.Sleep(15 * day) }} {
		t.Run(name, func(t *testing.T) {
			inPair(t, func(w *mailWorld, ana, ben *nodetest.Person) {
				content := noise(100_000)
				w.visit(ana, w.shares(ana, "a", content))
				lose(w)
				w.visit(ana)
				w.visit(ben, w.has(ben, "a", content))
			})
		})
	}
}

func TestAFileSurvivesKillsOfBothSides(t *testing.T) {
	longtest.OrRace(t)
	for _, after := range []time.Duration{0, 300 * time.Millisecond, 900 * time.Millisecond, 1500 * time.Millisecond} {
		t.Run(after.String(), func(t *testing.T) {
			inPair(t, func(w *mailWorld, ana, ben *nodetest.Person) {
				for _, r := range w.relays {
					r.SetFaults(relaytest.Faults{Delay: 150 * time.Millisecond})
				}
				content := noise(demes.MaxMailedFile)
				ana.Start()
				time.Sleep(5 * time.Second)
				w.shares(ana, "a", content)()
				time.Sleep(after)
				ana.Kill()
				w.visit(ana)
				ben.Start()
				time.Sleep(after)
				ben.Kill()
				w.visit(ben, w.has(ben, "a", content))
			})
		})
	}
}

// Ben has the file, and Ana never returns. Cy finds only the message.
func TestAMissingFileIsRequestedFromAnyMember(t *testing.T) {
	longtest.OrRace(t)
	inMailWorld(t, func(w *mailWorld) {
		ana, ben, cy := w.person("Ana"), w.person("Ben"), w.person("Cy")
		w.together(ana, ben, cy)
		content := noise(100_000)
		w.visit(ana, w.shares(ana, "a", content))
		w.visit(ben, w.has(ben, "a", content))
		w.forget()
		w.visit(ben)
		w.visit(cy, w.waits(cy, "a", demes.WaitsForMailbox))
		w.visit(ben, pause(5*time.Second))
		w.visit(cy, w.has(cy, "a", content))
	})
}

func TestADeletedFileIsNotPosted(t *testing.T) {
	inPair(t, func(w *mailWorld, ana, ben *nodetest.Person) {
		w.setDown(true)
		w.visit(ana, func() {
			id := ana.Share(w.chat, demes.NewFile{Name: "a", Type: "application/pdf"}, noise(200_000))
			time.Sleep(time.Second)
			w.must(ana.DeleteMessage(ctx, w.chat, id))
		})
		w.setDown(false)
		w.postsLittle("after the deletion", func() {
			w.visit(ana)
			w.visit(ben)
			w.visit(ana)
		})
	})
}

func TestFilesKeepToTheDailyBudgetAndTextsGoFirst(t *testing.T) {
	longtest.OrRace(t)
	inPair(t, func(w *mailWorld, ana, ben *nodetest.Person) {
		const fit = 10 // more notes than a burst allows
		ana.Config.Mail.Files = courier.FileLimits{Daily: fit * demes.MaxMailedFile}
		time.Sleep(time.Until(time.Now().Truncate(day).Add(day)))
		content, last := noise(demes.MaxMailedFile), "0" // the newest go first
		w.visit(ana, func() {
			for i := range fit + 1 {
				w.shares(ana, fmt.Sprint(i), content)()
				time.Sleep(10 * time.Millisecond)
			}
			time.Sleep(time.Second)
			ana.Say(w.chat, "urgent")
			time.Sleep(15 * time.Second)
			if !w.last(ana).Mailed {
				t.Error("a text waits behind the files")
			}
		}, pause(5*time.Minute), w.waits(ana, last, demes.WaitsForTomorrow))
		w.postsLittle("after a restart on the same day", func() { w.visit(ana, w.waits(ana, last, demes.WaitsForTomorrow)) })
		w.visit(ben, w.has(ben, fmt.Sprint(fit-1), content), w.waits(ben, last, demes.WaitsForMailbox))
		time.Sleep(day)
		w.visit(ana, pause(5*time.Second), w.waits(ana, last, ""))
		w.visit(ben, w.has(ben, last, content))
	})
}

func TestAMailedFileKeepsToTheStorageLimit(t *testing.T) {
	longtest.OrRace(t)
	inPair(t, func(w *mailWorld, ana, ben *nodetest.Person) {
		w.visit(ben, func() { w.must(ben.SetStorage(ctx, 500_000)) })
		w.visit(ana, w.shares(ana, "a", noise(100_000)))
		w.visit(ben, w.waits(ben, "a", demes.WaitsForConnection))
	})
}

func TestABlockedPersonsFileIsNotStored(t *testing.T) {
	longtest.OrRace(t)
	inPair(t, func(w *mailWorld, ana, ben *nodetest.Person) {
		w.visit(ben, func() {
			for _, m := range ben.View(w.chat).Members {
				if account, _ := demes.ParseAccountID(m.Account); m.Name == "Ana" {
					w.must(ben.SetBlocked(ctx, account, true))
				}
			}
		})
		w.visit(ana, w.shares(ana, "a", noise(100_000)), pause(3*time.Second), w.waits(ana, "a", ""))
		w.visit(ben, func() {
			if stored := ben.Config.Files.All(); len(stored) > 0 {
				t.Errorf("Ben stores %d files of somebody whom he has blocked", len(stored))
			}
		})
	})
}

func TestALargePhotoArrivesAsAReducedCopy(t *testing.T) {
	longtest.OrRace(t)
	pixels := image.NewGray(image.Rect(0, 0, 2000, 1000))
	for i, grain := range noise(len(pixels.Pix)) {
		pixels.Pix[i] = byte(i%2000/10) + grain%16
	}
	var photo bytes.Buffer
	if err := jpeg.Encode(&photo, pixels, &jpeg.Options{Quality: 95}); err != nil {
		t.Fatal(err)
	}
	inPair(t, func(w *mailWorld, ana, ben *nodetest.Person) {
		w.visit(ana, func() { ana.Share(w.chat, demes.NewFile{Name: "lake.jpg", Type: "image/jpeg"}, photo.Bytes()) },
			w.waits(ana, "lake.jpg", demes.WaitsForPosting), pause(3*time.Second), w.waits(ana, "lake.jpg", demes.WaitsForConnection))
		w.visit(ben, func() {
			f := w.file(ben, "lake.jpg")
			if f.Here || f.Waits != demes.WaitsForConnection || !f.Reduced.Here {
				t.Fatalf("the photo is here: %v, waits for %q, and has the copy %+v", f.Here, f.Waits, f.Reduced)
			}
			size, err := jpeg.DecodeConfig(bytes.NewReader(w.read(ben, f.Reduced.ID)))
			if err != nil || size.Width != 1959 || size.Height != 980 {
				t.Errorf("the copy has %d by %d pixels: %v", size.Width, size.Height, err)
			}
		})
		ana.Start()
		ben.Start()
		time.Sleep(time.Minute)
		w.has(ben, "lake.jpg", photo.Bytes())()
	})
}
