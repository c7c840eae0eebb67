package otlp

import (
	"bytes"
	"compress/gzip"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"math/big"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/demes-chat/demes/internal/longtest"
)

// The format of requests is checked by OpenTelemetry's own receiver, in test/export_test.go.

func traceID(n int) TraceID {
	id := sha256.Sum256(fmt.Append(nil, n))
	return TraceID(id[:])
}

func add(e *Exporter, spans int) {
	for n := range spans {
		e.Add(Span{Trace: traceID(n), ID: SpanID{1}, Name: "quack", Start: time.Now(), End: time.Now()})
	}
}

func serve(t *testing.T, answer http.HandlerFunc) string {
	server := httptest.NewServer(answer)
	t.Cleanup(server.Close)
	return server.URL
}

// start starts an exporter that sends without a delay.
func start(t *testing.T, endpoint string, variables ...string) (*Exporter, *diary) {
	t.Helper()
	log := &diary{}
	cfg, on := read(log, append([]string{"_ENDPOINT=" + endpoint, "OTEL_BSP_SCHEDULE_DELAY=0"}, variables...)...)
	if !on {
		t.Fatalf("nothing is exported: %s", log)
	}
	return Start(cfg, log.logger()), log
}

func until(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for end := time.Now().Add(time.Minute); !holds(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("gave up waiting until %s", what)
		}
	}
}

func untilTotals(t *testing.T, e *Exporter, sent, dropped uint64) {
	t.Helper()
	until(t, fmt.Sprintf("%d spans are sent and %d dropped", sent, dropped), func() bool {
		s, d := e.Totals()
		return s == sent && d == dropped
	})
}

func TestCloseSendsTheLastSpansWithHeadersAndCompression(t *testing.T) {
	t.Parallel()
	var spans atomic.Int64
	url := serve(t, func(_ http.ResponseWriter, r *http.Request) {
		got := fmt.Sprint(r.Method, r.URL.Path, r.Header["Content-Type"], r.Header["Content-Encoding"], r.Header["Api-Key"])
		if want := "POST/v1/traces[application/x-protobuf] [gzip] [a secret]"; got != want {
			t.Errorf("the request is %s, want %s", got, want)
		}
		if plain, err := gzip.NewReader(r.Body); err == nil {
			body, _ := io.ReadAll(plain)
			spans.Add(int64(bytes.Count(body, []byte("quack"))))
		}
	})
	e, log := start(t, strings.Replace(url, "//", "//me:secret@", 1)+"?key=secret",
		"OTEL_BSP_SCHEDULE_DELAY=3600000", "OTEL_BSP_MAX_EXPORT_BATCH_SIZE=10", "_COMPRESSION=gzip", "_HEADERS=api-key=a%20secret")
	add(e, 25)
	untilTotals(t, e, 20, 0) // whole batches do not wait
	e.Close()
	if spans.Load() != 25 {
		t.Errorf("the collector has %d of 25 spans", spans.Load())
	}
	if said := log.String(); !strings.Contains(said, url+"/v1/traces") || strings.Contains(said, "secret") {
		t.Errorf("the log should name the endpoint and no secret: %s", said)
	}
}

func TestACollectorThatHangsCostsBoundedMemoryAndTime(t *testing.T) {
	longtest.OrRace(t)
	t.Parallel()
	asked, over := make(chan bool, 100), make(chan bool)
	defer close(over)
	e, _ := start(t, serve(t, func(http.ResponseWriter, *http.Request) { asked <- true; <-over }), "_TIMEOUT=0")
	add(e, 1)
	<-asked
	add(e, 10_000)
	if _, dropped := e.Totals(); e.queued() != 2048 || dropped != 10_000-2048 {
		t.Errorf("%d spans wait and %d are dropped, want 2048 and the rest", e.queued(), dropped)
	}
	e.Close() // without its limit, this would never return
}

func TestTransientFailuresAreTriedAgain(t *testing.T) {
	longtest.OrRace(t)
	t.Parallel()
	for name, c := range map[string]struct {
		first http.HandlerFunc
		pause time.Duration
	}{
		"429": {func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Retry-After", "2")
			w.WriteHeader(http.StatusTooManyRequests)
		}, 2 * time.Second},
		"503": {func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) }, minRetryDelay / 2},
		"cut": {func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }, minRetryDelay / 2},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var requests atomic.Int32
			e, log := start(t, serve(t, func(w http.ResponseWriter, r *http.Request) {
				if requests.Add(1) == 1 {
					c.first(w, r)
				}
			}), "_TIMEOUT=0")
			defer e.Close()
			began := time.Now()
			add(e, 1)
			untilTotals(t, e, 1, 0)
			if took := time.Since(began); took < c.pause {
				t.Errorf("tried again after %v, want at least %v", took, c.pause)
			}
			if said := log.String(); strings.Count(said, "does not take") != 1 || !strings.Contains(said, "takes spans again") {
				t.Errorf("the log should tell of the failure once, and of its end: %s", said)
			}
		})
	}
}

func TestTheTimeoutBoundsAllTriesOfABatch(t *testing.T) {
	t.Parallel()
	var requests atomic.Int32
	e, _ := start(t, serve(t, func(_ http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		_, _ = io.Copy(io.Discard, r.Body)
		<-r.Context().Done()
	}), "_TIMEOUT=100")
	defer e.Close()
	add(e, 1)
	untilTotals(t, e, 0, 1)
	if n := requests.Load(); n > 1 {
		t.Errorf("%d requests, although the first has used up the time", n)
	}
}

func TestRefusedSpansAreNotSentAgain(t *testing.T) {
	t.Parallel()
	for why, answer := range map[string]http.HandlerFunc{
		"400 Bad Request": func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadRequest) },
		"307": func(w http.ResponseWriter, r *http.Request) {
			http.Redirect(w, r, "/elsewhere", http.StatusTemporaryRedirect)
		},
		"403 Forbidden: unknown key": func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", protobuf)
			w.WriteHeader(http.StatusForbidden)
			_, _ = w.Write(message{0x08, 7}.text(2, "unknown key"))
		},
		"too old": func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", protobuf)
			_, _ = w.Write(message{}.bytes(1, message{0x08, 99}.text(2, "too old")))
		},
	} {
		var requests atomic.Int32
		e, log := start(t, serve(t, func(w http.ResponseWriter, r *http.Request) { requests.Add(1); answer(w, r) }))
		add(e, 1)
		untilTotals(t, e, 0, 1)
		e.Close()
		if requests.Load() != 1 || !strings.Contains(log.String(), why) {
			t.Errorf("%s: %d requests, want one, and the reason in the log: %s", why, requests.Load(), log)
		}
	}
}

func TestCertificatesOfBothSides(t *testing.T) {
	t.Parallel()
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	server.TLS = &tls.Config{ClientAuth: tls.RequireAnyClientCert}
	server.StartTLS()
	defer server.Close()
	public, private, _ := ed25519.GenerateKey(nil)
	template := &x509.Certificate{SerialNumber: big.NewInt(1)}
	own, _ := x509.CreateCertificate(rand.Reader, template, template, public, private)
	key, _ := x509.MarshalPKCS8PrivateKey(private)
	file := func(kind string, der []byte) string {
		path := filepath.Join(t.TempDir(), "file.pem")
		if err := os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	client := []string{"_CLIENT_CERTIFICATE=" + file("CERTIFICATE", own), "_CLIENT_KEY=" + file("PRIVATE KEY", key)}

	e, _ := start(t, server.URL, append(client, "_CERTIFICATE="+file("CERTIFICATE", server.Certificate().Raw))...)
	add(e, 1)
	untilTotals(t, e, 1, 0)
	e.Close()

	e, log := start(t, server.URL, append(client, "_CERTIFICATE="+file("CERTIFICATE", own))...)
	add(e, 1)
	until(t, "the log names the certificate", func() bool { return strings.Contains(log.String(), "x509") })
	e.Close()
	untilTotals(t, e, 0, 1)
}

func TestSamplingKeepsTracesWhole(t *testing.T) {
	kept := 0
	for n := range 4000 {
		id := traceID(n)
		if sampled(id, 0) || !sampled(id, 1) || sampled(id, 0.25) && !sampled(id, 0.5) {
			t.Fatalf("%x: a larger share has to keep what a smaller one does", id)
		}
		if sampled(id, 0.25) {
			kept++
		}
	}
	e, _ := start(t, serve(t, func(http.ResponseWriter, *http.Request) {}), "OTEL_TRACES_SAMPLER=traceidratio", "OTEL_TRACES_SAMPLER_ARG=0.25")
	defer e.Close()
	add(e, 4000)
	untilTotals(t, e, uint64(kept), 0)
	if kept < 900 || kept > 1100 {
		t.Errorf("a quarter of 4000 traces are %d", kept)
	}
}
