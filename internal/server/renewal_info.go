package server

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"
)

const (
	// renewalInfoTimeout is short, because no order begins meanwhile.
	renewalInfoTimeout = 10 * time.Second
	maxRenewalInfo     = 64 << 10 // bytes
)

var errNoRenewalInfo = errors.New("the authority has no renewal information")

// renewalInfo is the authority's suggestion for one certificate (RFC 9773).
type renewalInfo struct {
	SuggestedWindow window
	ExplanationURL  string

	retryAfter time.Duration // 0 if the response has none
}

type window struct{ Start, End time.Time }

// instantFor returns when in the window to renew a certificate. Its hash stands in for a random number, so that neither
// a restart nor another request draws again.
func (w window) instantFor(leaf *x509.Certificate) time.Time {
	sum := sha256.Sum256(leaf.Raw)
	offset := binary.BigEndian.Uint64(sum[:]) % uint64(w.End.Sub(w.Start))
	return w.Start.Add(time.Duration(offset))
}

// renewalInfo requests the suggestion for a certificate. Its window is not empty.
func (a *authority) renewalInfo(ctx context.Context, leaf *x509.Certificate) (info renewalInfo, err error) {
	ctx, cancel := context.WithTimeout(ctx, renewalInfoTimeout)
	defer cancel()
	var directory struct{ RenewalInfo string } // package acme does not know this field
	if _, err := getJSON(ctx, a.directory, &directory); err != nil {
		return renewalInfo{}, err
	}
	if directory.RenewalInfo == "" || len(leaf.AuthorityKeyId) == 0 {
		return renewalInfo{}, errNoRenewalInfo
	}
	header, err := getJSON(ctx, strings.TrimSuffix(directory.RenewalInfo, "/")+"/"+certificateID(leaf), &info)
	if err != nil {
		return renewalInfo{}, err
	}
	if w := info.SuggestedWindow; w.Start.IsZero() || !w.End.After(w.Start) {
		return renewalInfo{}, errors.New("the suggested window is invalid")
	}
	info.retryAfter = parseRetryAfter(header)
	return info, nil
}

// certificateID returns the name of a certificate in the renewal information. The serial number is in DER, so its
// first bit is a sign.
func certificateID(leaf *x509.Certificate) string {
	serial := leaf.SerialNumber.FillBytes(make([]byte, leaf.SerialNumber.BitLen()/8+1))
	return base64.RawURLEncoding.EncodeToString(leaf.AuthorityKeyId) + "." + base64.RawURLEncoding.EncodeToString(serial)
}

func getJSON(ctx context.Context, url string, into any) (http.Header, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	request.Header.Set("User-Agent", userAgent)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("get %s: %s", url, response.Status)
	}
	return response.Header, json.NewDecoder(io.LimitReader(response.Body, maxRenewalInfo)).Decode(into)
}
