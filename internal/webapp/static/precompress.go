package static

import (
	"bytes"
	"compress/gzip"
	"maps"
	"path"
	"slices"
	"sync"

	"github.com/andybalholm/brotli"
)

// compressible are the endings of the files that gain by compression.
var compressible = []string{".wasm", ".bin", ".js", ".css", ".json", ".txt", ".html", ".svg"}

// Precompressed returns the site with NAME.br and NAME.gz beside each file that gains by it, for hosts that serve those
// in its place. It takes about five minutes of processor time.
func (f Files) Precompressed() Files {
	byEnding := map[string]func([]byte) []byte{".br": compressWithBrotli, ".gz": compressWithGzip}
	var (
		all  = maps.Clone(f)
		mu   sync.Mutex
		work sync.WaitGroup
	)
	for name, content := range f {
		if !slices.Contains(compressible, path.Ext(name)) {
			continue
		}
		for ending, encode := range byEnding {
			work.Go(func() {
				encoded := encode(content)
				mu.Lock()
				defer mu.Unlock()
				all[name+ending] = encoded
			})
		}
	}
	work.Wait()
	delete(all, SumsFile)
	all[SumsFile] = all.sums()
	return all
}

func compressWithGzip(content []byte) []byte { return compress(content, gzip.BestCompression) }

func compressWithBrotli(content []byte) []byte {
	const largestWindow = 24
	var out bytes.Buffer
	w := brotli.NewWriterOptions(&out, brotli.WriterOptions{Quality: brotli.BestCompression, LGWin: largestWindow})
	_, _ = w.Write(content) // a buffer never fails
	_ = w.Close()
	return out.Bytes()
}
