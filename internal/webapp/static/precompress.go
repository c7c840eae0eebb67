package static

import (
	"bytes"
	"maps"
	"path"
	"slices"
	"sync"

	"github.com/andybalholm/brotli"
)

// compressible are the endings of the files that gain by compression.
var compressible = []string{".wasm", ".bin", ".js", ".css", ".json", ".txt", ".html", ".svg"}

// Precompressed returns the site with NAME.br and NAME.gz beside each file that gains by it, for hosts that serve those
// in its place. It takes about two minutes of processor time.
func (f Files) Precompressed() Files {
	var (
		all  = maps.Clone(f)
		mu   sync.Mutex
		work sync.WaitGroup
	)
	for name, content := range f {
		if !slices.Contains(compressible, path.Ext(name)) {
			continue
		}
		work.Go(func() {
			withBrotli, withGzip := compressWithBrotli(content), compress(content)
			mu.Lock()
			defer mu.Unlock()
			all[name+".br"], all[name+".gz"] = withBrotli, withGzip
		})
	}
	work.Wait()
	delete(all, SumsFile)
	all[SumsFile] = all.sums()
	return all
}

func compressWithBrotli(content []byte) []byte {
	const largestWindow = 24
	var out bytes.Buffer
	w := brotli.NewWriterOptions(&out, brotli.WriterOptions{Quality: 10, LGWin: largestWindow})
	_, _ = w.Write(content) // a buffer never fails
	_ = w.Close()
	return out.Bytes()
}
