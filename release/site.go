package main

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/demes-chat/demes/internal/text/pasted"
	"github.com/demes-chat/demes/internal/webapp/static"
)

// browser is the target of the browser app.
var browser = target{"js", "wasm"}

// siteFormat is the browser app as an archive. Its own SHA256SUMS lists the files that a host serves.
var siteFormat = format{ending: "web.tar.gz", systems: []string{browser.os}, writeAll: writeSiteArchive}

// parseWebApp normalizes the address of the browser app, which may be empty.
func parseWebApp(text string) (string, error) {
	if text == "" {
		return "", nil
	}
	address, err := pasted.WebApp(text)
	if err != nil {
		return "", fmt.Errorf("-web-app: %w", err)
	}
	return address, nil
}

func (r *release) buildSite(ctx context.Context) (static.Files, error) {
	licences, err := (&program{release: r, target: browser}).collectLicences(ctx)
	if err != nil {
		return nil, err
	}
	logf("compiling for %s", browser)
	site, err := static.Build(ctx, static.Options{Source: r.root, Version: r.fullVersion, Project: r.home, Extra: static.Files{"LICENSES.txt": licences}})
	if err != nil {
		return nil, err
	}
	logf("compressing the browser app")
	return site.Precompressed(), nil
}

// writeSite builds only the browser app, into dir.
func (r *release) writeSite(ctx context.Context, dir string) error {
	if err := static.CheckFolder(dir); err != nil {
		return err
	}
	if r.caveat != "" {
		logf("%s The browser app will call itself %s.", r.caveat, r.fullVersion)
	}
	site, err := r.buildSite(ctx)
	if err != nil {
		return err
	}
	if err := site.Write(dir); err != nil {
		return err
	}
	logf("The browser app %s is in %s", r.fullVersion, dir)
	return nil
}

func writeSiteArchive(ctx context.Context, r *release, _ []*program, path string) error {
	site, err := r.buildSite(ctx)
	if err != nil {
		return err
	}
	var files []file
	for _, name := range slices.Sorted(maps.Keys(site)) {
		files = append(files, file{name, 0o644, site[name]})
	}
	return writeArchive(path, writeTar, files, r.time)
}
