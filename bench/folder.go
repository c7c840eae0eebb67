package main

import (
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// A family's years: many photos, and videos that make up most of the bytes.
const (
	folderPhotos, photoSize = 5000, 200_000
	folderVideos, videoSize = 100, 40_000_000
)

// importedFolder imports a folder of 5 GB with the command, and returns its time and the node's peak memory.
func importedFolder(b *bench) string {
	dir, err := os.MkdirTemp("", "export")
	b.must(err)
	defer func() { _ = os.RemoveAll(dir) }()
	b.writeExport(dir)
	g := b.live(1)
	n := g.Nodes[0]
	defer n.Kill()
	began := time.Now()
	out, err := exec.Command(b.binary, "chat", "import", dir, "--data", n.Dir).CombinedOutput()
	if err != nil || !strings.Contains(string(out), "Too big") {
		b.Fatalf("import: %v: %s", err, out)
	}
	return fmt.Sprintf("%s, %.0f MB at most", short(time.Since(began)), b.record("MB", b.memoryMB(n.PID(), "VmHWM:")))
}

// writeExport fills a folder with an iPhone's export. Its files are sparse: a random beginning, and then zeros.
func (b *bench) writeExport(dir string) {
	var text strings.Builder
	at := time.Date(2020, 1, 13, 9, 0, 0, 0, time.UTC)
	for i := range folderPhotos + folderVideos {
		name, size := fmt.Sprintf("%08d-PHOTO.jpg", i), int64(photoSize)
		if i >= folderPhotos {
			name, size = fmt.Sprintf("%08d-VIDEO.mp4", i), videoSize
		}
		b.must(os.WriteFile(filepath.Join(dir, name), []byte(rand.Text()), 0o600))
		b.must(os.Truncate(filepath.Join(dir, name), size))
		at = at.Add(5 * time.Hour)
		fmt.Fprintf(&text, "[%s] Ann: <attached: %s>\n", at.Format("02.01.06, 15:04:05"), name)
	}
	b.must(os.WriteFile(filepath.Join(dir, "_chat.txt"), []byte(text.String()), 0o600))
}
