package linkpreview

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"image"
	"image/png"
	"io"
	"math"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
	"github.com/demes-chat/demes/internal/platform/publicnet"
	"github.com/demes-chat/demes/internal/storekey"
)

type values map[storekey.Profile][]byte

func (v values) Value(name storekey.Profile) ([]byte, error)       { return v[name], nil }
func (v values) SetValue(name storekey.Profile, data []byte) error { v[name] = data; return nil }

// site serves example.com on loopback. All other hosts are judged as in the product.
func site(t *testing.T) (u *Fetcher, dials *atomic.Int32, address string) {
	var photo bytes.Buffer
	_ = png.Encode(&photo, image.NewGray(image.Rect(0, 0, 300, 200)))
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Referer") != "" || r.Header.Get("Cookie") != "" {
			t.Errorf("the site is told %v", r.Header)
		}
		if isRedirect := r.URL.Path == "/to" || r.URL.Path == "/hop"; !isRedirect { // a redirect gets its cookie back
			w.Header().Set("Set-Cookie", "a=b")
		}
		w.Header().Set("Content-Type", "text/html")
		n, _ := strconv.Atoi(r.FormValue("n"))
		switch r.URL.Path {
		case "/page":
			fmt.Fprintf(w, `<title>Plain</title><!--%s--><meta content="Ducks &amp; <b>geese</b>, süß" property="og:title"><meta name=Description content=" All
				about them"><meta property=og:image content="%s">`, strings.Repeat(" ", n), r.FormValue("image"))
		case "/old":
			_, _ = io.WriteString(w, "<meta charset=windows-1251><title>\xd3\xf2\xea\xe8</title>")
		case "/photo":
			_, _ = w.Write(append(photo.Bytes(), make([]byte, max(0, n-photo.Len()))...))
		case "/square":
			_ = png.Encode(w, image.NewGray(image.Rect(0, 0, n, n)))
		case "/to":
			http.Redirect(w, r, r.FormValue("there"), http.StatusFound)
		case "/hop":
			http.Redirect(w, r, map[bool]string{true: fmt.Sprint("/hop?n=", n-1), false: "/page"}[n > 1], http.StatusFound)
		default:
			http.NotFound(w, r)
		}
	}))
	t.Cleanup(server.Close)
	dials, address = new(atomic.Int32), server.Listener.Addr().String()
	u = New(values{}, Options{Possible: true, TLS: server.Client().Transport.(*http.Transport).TLSClientConfig, Dial: func(ctx context.Context, network, to string) (net.Conn, error) {
		dials.Add(1)
		if to == "example.com:443" {
			return net.Dial(network, address)
		}
		return publicnet.Dialer{LoopbackOnly: true}.DialContext(ctx, network, to) // it refuses all, and asks no name server
	}})
	_ = u.SetLinkPreviews(demes.LinkPreviewSettings{On: true})
	return u, dials, address
}

func TestNothingIsFetchedUntilTheUserTurnsItOn(t *testing.T) {
	u, dials, address := site(t)
	_ = u.SetLinkPreviews(demes.LinkPreviewSettings{})
	for name, one := range map[string]*Fetcher{"off": u, "new": New(values{}, Options{Possible: true}), "kept to its machine": New(values{enabledValue: {1}}, Options{})} {
		if _, err := one.PreviewLink(t.Context(), "https://"+address+"/page"); !errors.Is(err, &demes.Error{Code: demes.CodeNotAllowed}) || dials.Load() > 0 {
			t.Errorf("%s: %v, %d dials", name, err, dials.Load())
		}
	}
	if _, err := New(values{enabledValue: {1}}, Options{Possible: true}).PreviewLink(t.Context(), "https://"+address+"/page"); !errors.Is(err, errNotPublic) {
		t.Errorf("the product's dialer reaches this machine: %v", err)
	}
}

func TestPreviewsAtTheEdgeOfTheirLimits(t *testing.T) {
	longtest.OrRace(t)
	u, _, address := site(t)
	const full, noPage, notPublic = "example.com|Ducks & <b>geese</b>, süß|All about them|", "does not answer", "only public addresses"
	for path, want := range map[string]string{
		"/page?image=/photo": full + "true", "/page?n=2000": full + "false", "/old": "example.com|Утки||false",
		fmt.Sprint("/page?n=", MaxPage):                          "example.com|Plain||false",
		fmt.Sprint("/page?image=/photo?n=", MaxPhoto):            full + "true",
		fmt.Sprint("/page?image=/photo?n=", MaxPhoto+1):          full + "false",
		"/page?image=https://" + address + "/photo":              full + "false",
		"/page?image=http://example.com:443/photo":               full + "false",
		fmt.Sprint("/hop?n=", MaxRedirects):                      full + "false",
		fmt.Sprint("/hop?n=", MaxRedirects+1):                    noPage,
		"/missing":                                               noPage,
		"/photo":                                                 noPage,
		"/to?there=https://" + address + "/page":                 notPublic,
		"/to?there=http://example.com:443/page":                  notPublic,
		"/to?there=https://localhost" + address[9:] + "/page?a=": notPublic,
	} {
		p, err := u.PreviewLink(t.Context(), "look: https://example.com"+path)
		got := fmt.Sprint(p.Domain, "|", p.Title, "|", p.Description, "|", p.Picture != nil)
		if known := (*demes.Error)(nil); errors.As(err, &known) {
			got = known.Detail
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %s", path, got, want)
		}
	}
}

func TestAPictureThatNeedsTooMuchMemoryIsLeftOut(t *testing.T) {
	longtest.OrRace(t)
	u, _, _ := site(t)
	side := int(math.Sqrt(MaxDecoded / 4))
	for side, want := range map[int]bool{side / 4: true, side + 1: false} {
		p, err := u.PreviewLink(t.Context(), fmt.Sprint("https://example.com/page?image=/square?n=", side))
		if err != nil || p.Title == "" || (p.Picture != nil) != want {
			t.Errorf("with %d × %[1]d pixels: the title %q, and a picture of %d bytes: %v", side, p.Title, len(p.Picture), err)
		}
	}
}

func TestASilentSiteIsGivenUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		near, far := net.Pipe()
		defer far.Close()
		u, began := New(values{enabledValue: {1}}, Options{Possible: true, Dial: func(context.Context, string, string) (net.Conn, error) { return near, nil }}), time.Now()
		if _, err := u.PreviewLink(t.Context(), "https://example.com/"); err == nil || time.Since(began) != Timeout {
			t.Errorf("%v after %v", err, time.Since(began))
		}
	})
}
