package test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"image"
	"image/jpeg"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/lab/group"
	"github.com/demes-chat/demes/internal/porttest"
)

// proxies wrap the lines of docs/server.md in what that page leaves to its reader. They listen
// on loopback only, and fetch no certificate.
var proxies = []struct {
	command, begins string
	args            []string
	config          string // %[1]s: the lines; %[2]s: a folder; %[3]d: a port
}{
	{"nginx", "location /", []string{"-e", "stderr", "-c"}, `daemon off; master_process off; pid %[2]s/pid; error_log stderr warn; events {}
http {
	access_log off;
	client_body_temp_path %[2]s; proxy_temp_path %[2]s; fastcgi_temp_path %[2]s; uwsgi_temp_path %[2]s; scgi_temp_path %[2]s;
	server {
		listen 127.0.0.1:%[3]d ssl; ssl_certificate %[2]s/tls.pem; ssl_certificate_key %[2]s/tls.pem;
		%[1]s
	}
}`},
	{"caddy", "page.example.org", []string{"run", "--adapter", "caddyfile", "--config"}, `{
	admin off
	local_certs
	skip_install_trust
	auto_https disable_redirects
	default_bind 127.0.0.1
	https_port %[3]d
	storage file_system %[2]s
}
%[1]s`},
}

// TestThePageWorksBehindTheDocumentedProxies makes the calls of the page, at an address whose
// port is not the usual one.
func TestThePageWorksBehindTheDocumentedProxies(t *testing.T) {
	long(t)
	for _, proxy := range proxies {
		t.Run(proxy.command, func(t *testing.T) {
			if _, err := exec.LookPath(proxy.command); err != nil {
				t.Skipf("needs the command %s (Debian: %[1]s)", proxy.command)
			}
			t.Parallel()
			port, dir := porttest.Reserve(t), t.TempDir()
			g := group.New(t, binary, t.TempDir())
			t.Cleanup(g.Close)
			b := newBrowser(t, port)
			ann := g.Add("--ui-origin", b.origin)
			lines := strings.ReplaceAll(documented(t, proxy.begins), "127.0.0.1:3100", fmt.Sprint("127.0.0.1:", ann.API().Port))
			said := startProxy(t, dir, fmt.Sprintf(proxy.config, lines, dir, port), proxy.command, proxy.args...)
			g.Until(group.WaitTimeout, "the page", func() error { return b.try("GET", "/", nil, io.Discard) })

			var session struct{ Code, Token string }
			ann.Must("POST", "/session/codes", nil, &session)
			b.call("/session", map[string]string{"code": session.Code}, &session)
			b.token = session.Token
			var chat demes.ChatView
			b.call("/chats", map[string]string{"title": "Ducks"}, &chat)
			hears := b.live()
			b.sendFile(chat.ID, "lake.jpg", noisyJPEG(t, 4032, 3024), noisyJPEG(t, 320, 240)[:11_000])
			hears("lake.jpg")
			large := make([]byte, 64<<20)
			_, _ = rand.NewChaCha8([32]byte{}).Read(large)
			b.sendFile(chat.ID, "large.bin", large, nil)
			hears("large.bin")
			if log := said(); strings.Contains(log, "temporary file") {
				t.Errorf("the proxy has written to its disk:\n%s", log)
			}
		})
	}
}

// documented returns the block of docs/server.md that begins with some text.
func documented(t *testing.T, begins string) string {
	page, err := os.ReadFile("../docs/server.md")
	if err != nil {
		t.Fatal(err)
	}
	for block := range strings.SplitSeq(strings.ReplaceAll(string(page), "\r", ""), "```\n") {
		if strings.HasPrefix(block, begins) {
			return block
		}
	}
	t.Fatalf("docs/server.md has no block that begins with %q", begins)
	return ""
}

// startProxy runs a proxy until the test ends. said returns its log.
func startProxy(t *testing.T, dir, config, command string, args ...string) (said func() string) {
	lender := httptest.NewTLSServer(nil) // of a certificate
	lender.Close()
	key, _ := x509.MarshalPKCS8PrivateKey(lender.TLS.Certificates[0].PrivateKey)
	pair := append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: lender.Certificate().Raw}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...)
	file := filepath.Join(dir, "config")
	log, err := os.Create(filepath.Join(dir, "log"))
	if err := errors.Join(err, os.WriteFile(filepath.Join(dir, "tls.pem"), pair, 0o600), os.WriteFile(file, []byte(config), 0o600)); err != nil {
		t.Fatal(err)
	}
	process := exec.Command(command, append(args, file)...)
	process.Env, process.Stderr = []string{"HOME=" + dir}, log
	if err := process.Start(); err != nil {
		t.Fatal(err)
	}
	said = func() string { raw, _ := os.ReadFile(log.Name()); return string(raw) }
	t.Cleanup(func() {
		_, _, _ = process.Process.Kill(), process.Wait(), log.Close()
		if t.Failed() {
			t.Logf("%s said:\n%s", command, said())
		}
	})
	return said
}

// noisyJPEG is a picture that has as much detail as a photo of leaves.
func noisyJPEG(t *testing.T, width, height int) []byte {
	picture := image.NewGray(image.Rect(0, 0, width, height))
	_, _ = rand.NewChaCha8([32]byte{1}).Read(picture.Pix)
	var out bytes.Buffer
	if err := jpeg.Encode(&out, picture, &jpeg.Options{Quality: 60}); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// browser sends what the page does, to page.example.org on a port of this machine.
type browser struct {
	t      *testing.T
	client *http.Client
	origin string
	token  string
}

func newBrowser(t *testing.T, port int) *browser {
	transport := &http.Transport{
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true},
		DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, network, fmt.Sprint("127.0.0.1:", port))
		},
	}
	t.Cleanup(transport.CloseIdleConnections)
	return &browser{t: t, client: &http.Client{Transport: transport}, origin: fmt.Sprint("https://page.example.org:", port)}
}

func (b *browser) header() http.Header {
	return http.Header{"Origin": {b.origin}, "Sec-Fetch-Site": {"same-origin"}}
}

func (b *browser) try(method, path string, body []byte, answer io.Writer) error {
	request, err := http.NewRequestWithContext(b.t.Context(), method, b.origin+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	request.Header = b.header()
	request.Header.Set("Authorization", "Bearer "+b.token)
	request.Header.Set("Content-Type", "application/json")
	if strings.Contains(path, "/uploads") {
		request.Header.Set("Content-Type", "application/octet-stream")
	}
	response, err := b.client.Do(request)
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode >= 300 {
		text, _ := io.ReadAll(response.Body)
		return fmt.Errorf("%s %s: %s: %s", method, path, response.Status, text)
	}
	if response.ContentLength > 1<<20 {
		time.Sleep(time.Second / 2) // read late, as a client on a slow connection does
	}
	_, err = io.Copy(answer, response.Body)
	return err
}

// call posts bytes as they are, and anything else as JSON.
func (b *browser) call(path string, in, out any) {
	b.t.Helper()
	body, isRaw := in.([]byte)
	if !isRaw {
		body, _ = json.Marshal(in)
	}
	var answer bytes.Buffer
	if err := b.try("POST", "/api/v1"+path, body, &answer); err != nil {
		b.t.Fatal(err)
	}
	if err := json.Unmarshal(answer.Bytes(), out); err != nil {
		b.t.Fatal(err)
	}
}

// sendFile sends a file as web/src/api/transfer.ts does, and reads it back.
func (b *browser) sendFile(chat, name string, content, preview []byte) {
	b.t.Helper()
	var file demes.FileView
	var sent demes.MessageView
	b.call(fmt.Sprintf("/uploads?name=%s&remove_place=true&preview_size=%d", name, len(preview)), bytes.Join([][]byte{preview, content}, nil), &file)
	b.call("/chats/"+chat+"/messages", map[string]any{"text": "", "files": []string{file.ID}}, &sent)
	read := sha256.New()
	if err := b.try("GET", "/api/v1/chats/"+chat+"/files/"+file.ID, nil, read); err != nil {
		b.t.Fatal(err)
	}
	if [32]byte(read.Sum(nil)) != sha256.Sum256(content) || !bytes.Equal(sent.Files[0].Preview, preview) {
		b.t.Errorf("%s or its preview came back changed", name)
	}
}

// live opens the live events. hears waits for one that has some text.
func (b *browser) live() (hears func(text string)) {
	ctx, cancel := context.WithTimeout(b.t.Context(), 2*group.WaitTimeout)
	b.t.Cleanup(cancel)
	conn, _, err := websocket.Dial(ctx, b.origin+"/api/v1/live", &websocket.DialOptions{
		HTTPClient: b.client, HTTPHeader: b.header(), Subprotocols: []string{"demes.v1", "token." + b.token},
	})
	if err != nil {
		b.t.Fatal(err)
	}
	conn.SetReadLimit(1 << 20)
	events := make(chan []byte, 1000)
	go func() { // reads all the time, which answers the node's pings
		defer close(events)
		for {
			_, event, err := conn.Read(ctx)
			if err != nil {
				return
			}
			events <- event
		}
	}()
	hears = func(text string) {
		for event := range events {
			if bytes.Contains(event, []byte(text)) {
				return
			}
		}
		b.t.Fatalf("the live events ended without %q", text)
	}
	hears(`"type"`)
	return hears
}
