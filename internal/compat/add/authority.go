package main

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
)

// The addresses of pebble, the test version of Let's Encrypt, in the scenes' network namespace.
const (
	acmeAddress       = "127.0.0.1:14000"
	managementAddress = "127.0.0.1:15000"
	acmeDirectory     = "https://" + acmeAddress + "/dir"
)

// startAuthority starts pebble, and returns the root of its certificates. Nodes that start later trust it.
func (s *stage) startAuthority() (root []byte) {
	base := filepath.Join(s.dir, "pebble")
	check("make pebble's own certificate", exec.Command("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
		"-subj", "/CN=pebble", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", base+".key", "-out", base+".pem").Run())
	own, err := os.ReadFile(base + ".pem")
	check("read pebble's own certificate", err)
	config, err := json.Marshal(body{"pebble": body{"listenAddress": acmeAddress, "managementListenAddress": managementAddress,
		"certificate": base + ".pem", "privateKey": base + ".key", "httpPort": 80, "tlsPort": 443}})
	check("encode pebble's configuration", err)
	check("write pebble's configuration", os.WriteFile(base+".json", config, 0o600))

	pebble := exec.Command("pebble", "-config", base+".json")
	pebble.Env = append(os.Environ(), "PEBBLE_VA_NOSLEEP=1", "PEBBLE_WFE_NONCEREJECT=0")
	check("start pebble", pebble.Start())
	s.authority = pebble
	root = awaitPage("https://"+managementAddress+"/roots/0", own)
	check("write the trusted certificates", os.WriteFile(base+".trusted", slices.Concat(own, root), 0o600))
	s.env = append(s.env, "SSL_CERT_FILE="+base+".trusted", "NO_PROXY=*")
	return root
}

func (s *stage) stopAuthority() {
	if s.authority != nil {
		_ = s.authority.Process.Kill() // it may have ended
		_ = s.authority.Wait()
	}
}

// awaitPage waits until a URL is served with a certificate of the given root, and returns its content.
func awaitPage(url string, root []byte) (content []byte) {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(root)
	client := &http.Client{Timeout: waitTimeout, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}}
	until(url+" is served", func() bool {
		response, err := client.Get(url)
		if err != nil {
			return false
		}
		defer response.Body.Close()
		content, err = io.ReadAll(response.Body)
		return err == nil && response.StatusCode == http.StatusOK
	})
	return content
}
