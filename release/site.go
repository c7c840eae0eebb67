package main

import (
	"context"
	"fmt"
	"maps"
	"path"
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

func (r *release) compileSite(ctx context.Context) (static.Files, error) {
	licences, err := (&program{release: r, target: browser}).collectLicences(ctx)
	if err != nil {
		return nil, err
	}
	logf("compiling for %s", browser)
	return static.Build(ctx, static.Options{Source: r.root, Version: r.fullVersion, Project: r.home, Extra: static.Files{"LICENSES.txt": licences}})
}

// sharedSite is where demes serve --site looks for the browser app, below /usr/share.
const sharedSite = "demes/site/"

// sharedSiteFiles returns the browser app for the Linux packages and the image.
func (r *release) sharedSiteFiles() ([]file, error) {
	site, err := r.site()
	if err != nil {
		return nil, err
	}
	return below(sharedSite, filesOf(site)), nil
}

func filesOf(site static.Files) (files []file) {
	for _, name := range slices.Sorted(maps.Keys(site)) {
		files = append(files, file{name, 0o644, site[name]})
	}
	return files
}

// foldersOf returns the folders that lead to the files, parents first.
func foldersOf(files []file) []string {
	folders := map[string]bool{}
	for _, f := range files {
		for dir := path.Dir(f.name); len(dir) > 1; dir = path.Dir(dir) {
			folders[dir] = true
		}
	}
	return slices.Sorted(maps.Keys(folders))
}

// buildSite returns the browser app with its Brotli files, and gzip files for the browsers and proxies without Brotli.
func (r *release) buildSite(ctx context.Context) (static.Files, error) {
	site, err := r.compileSite(ctx)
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

func writeSiteArchive(_ context.Context, r *release, _ []*program, path string) error {
	site, err := r.site()
	if err != nil {
		return err
	}
	return writeArchive(path, writeTar, filesOf(site), r.time)
}
