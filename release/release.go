package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/demes-chat/demes/internal/webapp/static"
)

// A release is one run of this command.
type release struct {
	source
	home   string // the repository that publishes it; empty: none
	webApp string // the address of the browser app; empty: none
	work   string // a temporary folder, for all formats together

	// These do their work once, for the first format that needs it.
	manual func() ([]file, error)
	site   func() (static.Files, error)
	nfpm   func() error
}

// homePage is the address that packages name. They need one, so without a home it is the module's.
func (r *release) homePage() string { return cmp.Or(r.home, "https://"+module) }

// imageName is where the workflow of that repository pushes the image.
func (r *release) imageName() string {
	return strings.ToLower(strings.Replace(r.homePage(), "https://github.com", "ghcr.io", 1))
}

// logf prints a line of progress to standard error.
func logf(text string, args ...any) { fmt.Fprintf(os.Stderr, text+"\n", args...) }

// build makes the release. If it fails, the files in the output folder stay as they were.
func build(ctx context.Context, opts options) error {
	root, err := findRoot(ctx)
	if err != nil {
		return err
	}
	r := &release{home: opts.home, webApp: opts.webApp}
	r.manual = sync.OnceValues(func() ([]file, error) { return r.makeManual(ctx) })
	r.site = sync.OnceValues(func() (static.Files, error) { return r.buildSite(ctx) })
	r.nfpm = sync.OnceValue(func() error { return r.fetchNFPM(ctx) })
	if r.source, err = readSource(ctx, root, opts.version); err != nil {
		return err
	}
	if opts.web != "" {
		return r.writeSite(ctx, opts.web)
	}
	var programs []*program
	for _, t := range opts.targets {
		programs = append(programs, &program{release: r, target: t})
	}
	files := plan(r.version, opts.formats, programs)
	if len(files) == 0 {
		return errors.New("none of these formats is made for these targets")
	}
	if r.work, err = os.MkdirTemp("", "demes-release-"); err != nil {
		return err
	}
	defer os.RemoveAll(r.work)
	out, err := filepath.Abs(opts.out)
	if err != nil {
		return err
	}
	if err := errors.Join(checkOutput(out), r.checkSigning(ctx), r.check(ctx, files)); err != nil {
		return err
	}
	return r.make(ctx, files, out)
}

// check reports all that the formats lack.
func (r *release) check(ctx context.Context, files []artifact) error {
	var problems []error
	sameFormat := func(a, b artifact) bool {
		return a.format.ending == b.format.ending && slices.Equal(a.format.systems, b.format.systems) // Alpine and Android share an ending
	}
	for _, file := range slices.CompactFunc(slices.Clone(files), sameFormat) {
		if file.format.check == nil {
			continue
		}
		if err := file.format.check(ctx, r); err != nil {
			problems = append(problems, fmt.Errorf("%s for %s: %w", file.format.ending, strings.Join(file.format.systems, " and "), err))
		}
	}
	if problems != nil {
		problems = append(problems, errors.New("nothing was built; -formats and -only leave formats out"))
	}
	return errors.Join(problems...)
}

func (r *release) make(ctx context.Context, files []artifact, out string) error {
	if err := os.MkdirAll(out, 0o755); err != nil {
		return err
	}
	stage, err := os.MkdirTemp(out, stagePrefix)
	if err != nil {
		return err
	}
	defer os.RemoveAll(stage)
	if r.caveat != "" {
		logf("%s The programs will call themselves %s.", r.caveat, r.fullVersion)
	}
	if err := compileAll(ctx, files); err != nil {
		return err
	}
	if err := r.writeAll(ctx, files, stage); err != nil {
		return err
	}
	if err := writeSums(stage); err != nil {
		return err
	}
	if err := signFile(ctx, filepath.Join(stage, sumsName)); err != nil {
		return err
	}
	if err := publish(stage, out, logf); err != nil {
		return err
	}
	logf("DeMes %s is in %s", r.fullVersion, out)
	return nil
}

// compileAll prepares the programs one after the other: the compiler uses all cores for each.
func compileAll(ctx context.Context, files []artifact) error {
	for _, file := range files {
		for _, p := range file.programs {
			if p.binary != "" || p.target == browser { // package static compiles for browsers
				continue
			}
			logf("compiling for %s", p.target)
			if err := p.prepare(ctx); err != nil {
				return fmt.Errorf("%s: %w", p.target, err)
			}
		}
	}
	return nil
}

func (r *release) writeAll(ctx context.Context, files []artifact, dir string) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(runtime.GOMAXPROCS(0))
	var done atomic.Int32
	for _, file := range files {
		group.Go(func() error {
			if err := ctx.Err(); err != nil {
				return err
			}
			if err := file.write(ctx, r, filepath.Join(dir, file.name)); err != nil {
				return fmt.Errorf("%s: %w", file.name, err)
			}
			logf("%d/%d %s", done.Add(1), len(files), file.name)
			return nil
		})
	}
	return group.Wait()
}
