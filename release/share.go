package main

import (
	"bytes"
	"compress/gzip"
	"context"
	_ "embed"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/demes-chat/demes/internal/platform/icon"
)

var (
	//go:embed linux/demes.desktop
	menuEntry []byte
	//go:embed linux/metainfo.xml
	metainfo string
)

// fill puts the version, the date and the home page into a text.
func (r *release) fill(text string) []byte {
	return []byte(strings.NewReplacer("@VERSION@", r.version, "@HOME@", r.homePage(), "@DATE@", r.time.Format(time.DateOnly)).Replace(text))
}

// shareFiles are what a system gets beside the program, by their paths below /usr/share.
func (p *program) shareFiles() ([]file, error) {
	manual, err := p.manual()
	if err != nil {
		return nil, err
	}
	files := slices.Clone(manual)
	switch p.os {
	case "windows":
		files = slices.DeleteFunc(files, func(f file) bool { return strings.HasPrefix(f.name, "man/") })
	case "linux":
		site, err := p.sharedSiteFiles()
		if err != nil {
			return nil, err
		}
		files = append(files, site...)
		files = append(files,
			file{"applications/demes.desktop", 0o644, menuEntry},
			file{"metainfo/io.github.demes_chat.demes.metainfo.xml", 0o644, p.fill(metainfo)},
			file{"icons/hicolor/scalable/apps/demes.svg", 0o644, icon.SVG})
		for _, size := range []int{16, 24, 32, 48, 64, 128, 256, 512} {
			files = append(files, file{fmt.Sprintf("icons/hicolor/%dx%[1]d/apps/demes.png", size), 0o644, icon.PNG(size)})
		}
	}
	return files, nil
}

// makeManual returns the manual pages and shell completions. A program of its own writes them, so that
// this one starts without compiling DeMes, and can first say what is missing.
func (r *release) makeManual(ctx context.Context) (files []file, err error) {
	logf("writing the manual pages and shell completions")
	dir := filepath.Join(r.work, "manual")
	host := target{runtime.GOOS, runtime.GOARCH}
	if _, err := run(ctx, r.root, host.env(), "go", "run", "./release/manual", dir, r.version, r.time.Format(time.DateOnly)); err != nil {
		return nil, fmt.Errorf("write the manual: %w", err)
	}
	err = fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := os.ReadFile(filepath.Join(dir, name))
		if strings.HasPrefix(name, "man/") {
			name, data = name+".gz", gzipped(data)
		}
		files = append(files, file{name, 0o644, data})
		return err
	})
	return files, err
}

func gzipped(data []byte) []byte {
	var packed bytes.Buffer
	packer, _ := gzip.NewWriterLevel(&packed, gzip.BestCompression) // neither a valid level nor a buffer fails
	_, _ = packer.Write(data)
	_ = packer.Close()
	return packed.Bytes()
}

// below moves files into a folder, whose name ends with a slash.
func below(folder string, files []file) (moved []file) {
	for _, f := range files {
		moved = append(moved, file{folder + f.name, f.mode, f.data})
	}
	return moved
}
