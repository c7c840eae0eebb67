package networks

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
)

// authority is pebble, the test version of Let's Encrypt, at a public address of the lab.
type authority struct {
	directory string // its ACME directory
	roots     string // a file with its own certificate, and the root of those that it issues
}

// setHosts gives the programs that start on a computer another /etc/hosts.
func (s *stage) setHosts(c *computer, hosts string) {
	dir := filepath.Join("/etc/netns", c.space)
	s.must(os.MkdirAll(dir, 0o755))
	s.ends = append(s.ends, func() { _ = os.RemoveAll(dir) })
	s.must(os.WriteFile(filepath.Join(dir, "hosts"), []byte("127.0.0.1 localhost\n"+hosts), 0o644))
}

// startAuthority starts pebble, which validates names at their real ports.
func (s *stage) startAuthority(hosts string) authority {
	at, address, err := s.lab.host("ca")
	s.must(err)
	s.setHosts(at, hosts)
	s.must(os.MkdirAll(s.dir, 0o700))
	base := filepath.Join(s.dir, "pebble")
	s.must(command("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=pebble",
		"-addext", "subjectAltName=IP:"+address, "-keyout", base+".key", "-out", base+".pem"))
	const config = `{"pebble": {"listenAddress": ":14000", "managementListenAddress": ":15000", "certificate": %q, "privateKey": %q, "httpPort": 80, "tlsPort": 443}}`
	s.must(os.WriteFile(base+".json", fmt.Appendf(nil, config, base+".pem", base+".key"), 0o600))
	_, err = s.lab.run(at.space, base+".log", "env", "PEBBLE_VA_NOSLEEP=1", "PEBBLE_WFE_NONCEREJECT=0", "pebble", "-config", base+".json")
	s.must(err)

	own, err := os.ReadFile(base + ".pem")
	s.must(err)
	var root []byte
	s.step("the certificate authority runs", stepTimeout, func() error {
		root, err = fetchTrusting(at, own, "https://"+address+":15000/roots/0")
		return err
	})
	s.must(os.WriteFile(base+"-roots.pem", slices.Concat(own, root), 0o600))
	return authority{directory: "https://" + address + ":14000/dir", roots: base + "-roots.pem"}
}

// fetchTrusting gets a URL from a computer, and trusts only the given certificates.
func fetchTrusting(from *computer, roots []byte, url string) ([]byte, error) {
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(roots)
	client := http.Client{Transport: &http.Transport{
		TLSClientConfig: &tls.Config{RootCAs: pool}, DisableKeepAlives: true,
		DialContext: func(_ context.Context, _, address string) (net.Conn, error) { return dial(from.space, address) },
	}}
	response, err := client.Get(url)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	return io.ReadAll(response.Body)
}
