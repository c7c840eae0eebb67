package webapp

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"syscall/js"
)

// chunkSize is how much of a body crosses between Go and JavaScript at once. Go's memory never shrinks in a
// browser, so no file is held whole.
const chunkSize = 256 << 10

var errCallBroken = errors.New("the page has ended the request")

// serveCall answers a Call of the worker (web/src/webapp/node/protocol.ts).
func serveCall(ctx context.Context, handler http.Handler, call js.Value) {
	complete := false
	defer func() {
		if cause := recover(); cause != nil && cause != http.ErrAbortHandler {
			panic(cause)
		}
		call.Call("end", complete)
	}()
	r, err := newRequest(ctx, call)
	if err != nil {
		return
	}
	w := &response{call: call, header: http.Header{}}
	w.body = bufio.NewWriterSize(bodyWriter{call}, 32<<10)
	handler.ServeHTTP(w, r)
	complete = w.FlushError() == nil
}

func newRequest(ctx context.Context, call js.Value) (*http.Request, error) {
	r, err := http.NewRequestWithContext(ctx, call.Get("method").String(), call.Get("path").String(), http.NoBody)
	if err != nil {
		return nil, err
	}
	headers := call.Get("headers")
	for i := range headers.Length() {
		r.Header.Add(headers.Index(i).Index(0).String(), headers.Index(i).Index(1).String())
	}
	if size := int64(call.Get("size").Float()); size > 0 {
		r.ContentLength = size
		r.Header.Set("Content-Length", strconv.FormatInt(size, 10))
		r.Body = body{io.NewSectionReader(&bodyFile{call: call, size: size}, 0, size)}
	}
	return r, nil
}

// body is the body of a call's request. It is an io.ReaderAt too, so an import needs no copy of the user's file.
type body struct{ *io.SectionReader }

func (body) Close() error { return nil }

// bodyFile reads a body by ranges, and caches the chunk that was read last.
type bodyFile struct {
	call js.Value
	size int64

	mu    sync.Mutex
	start int64 // of chunk
	chunk []byte
}

// ReadAt implements io.ReaderAt, for ranges within the body.
func (b *bodyFile) ReadAt(p []byte, at int64) (n int, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for n < len(p) {
		from := at + int64(n)
		if err := b.load(from - from%chunkSize); err != nil {
			return n, err
		}
		n += copy(p[n:], b.chunk[from-b.start:])
	}
	return n, nil
}

// load makes the chunk at an offset the cached one.
func (b *bodyFile) load(start int64) error {
	if start == b.start && len(b.chunk) > 0 {
		return nil
	}
	length := int(min(chunkSize, b.size-start))
	bytes, err := await(b.call.Call("read", start, length))
	if err != nil {
		return err
	}
	if bytes.Length() != length { // the file has changed
		return errCallBroken
	}
	b.start, b.chunk = start, slices.Grow(b.chunk[:0], length)[:length]
	js.CopyBytesToGo(b.chunk, bytes)
	return nil
}

// bodyWriter writes the body of a call's response. It blocks while the page is behind.
type bodyWriter struct{ call js.Value }

func (b bodyWriter) Write(p []byte) (written int, err error) {
	for written < len(p) {
		chunk := js.Global().Get("Uint8Array").New(min(len(p)-written, chunkSize))
		n := js.CopyBytesToJS(chunk, p[written:])
		if _, err := await(b.call.Call("write", chunk)); err != nil {
			return written, err
		}
		written += n
	}
	return written, nil
}

// response is the http.ResponseWriter of a call.
type response struct {
	call        js.Value
	header      http.Header
	wroteHeader bool
	body        *bufio.Writer
}

func (w *response) Header() http.Header { return w.header }

func (w *response) WriteHeader(status int) {
	if w.wroteHeader {
		return
	}
	w.wroteHeader = true
	var headers []any
	for name, values := range w.header {
		for _, value := range values {
			headers = append(headers, []any{name, value})
		}
	}
	w.call.Call("head", status, headers)
}

func (w *response) Write(p []byte) (int, error) {
	w.WriteHeader(http.StatusOK)
	return w.body.Write(p)
}

// FlushError sends what has been written so far. http.ResponseController calls it.
func (w *response) FlushError() error {
	w.WriteHeader(http.StatusOK)
	return w.body.Flush()
}

// await blocks until a promise is settled, and returns its value.
func await(promise js.Value) (value js.Value, err error) {
	settled := make(chan struct{})
	resolve := js.FuncOf(func(_ js.Value, args []js.Value) any {
		value = args[0]
		close(settled)
		return nil
	})
	defer resolve.Release()
	reject := js.FuncOf(func(js.Value, []js.Value) any {
		err = errCallBroken
		close(settled)
		return nil
	})
	defer reject.Release()
	promise.Call("then", resolve, reject)
	<-settled
	return value, err
}
