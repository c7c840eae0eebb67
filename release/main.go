// Command release builds what people download: archives, packages and installers of DeMes for
// every system, and their checksums.
//
//	go run ./release -out dist
//	go run ./release -out dist -only linux/amd64 -formats deb
//	go run ./release -web site
//
// format.go lists the formats.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"regexp"
	"strings"
	"syscall"

	"github.com/demes-chat/demes/internal/project"
)

var repository = regexp.MustCompile(`^https://github\.com/[A-Za-z0-9-]+/[\w.-]+$`)

// options are what the command line asks for.
type options struct {
	out     string
	version string
	home    string
	web     string // the folder for the browser app alone; empty: build a release
	webApp  string
	targets []target
	formats []format
}

func main() {
	opts, err := parseOptions(os.Args[1:], os.Stderr)
	if errors.Is(err, flag.ErrHelp) {
		return
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "release:", err)
		os.Exit(2)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := build(ctx, opts); err != nil {
		if ctx.Err() != nil {
			err = errors.New("interrupted")
		}
		fmt.Fprintln(os.Stderr, "release:", err)
		os.Exit(1)
	}
}

func parseOptions(args []string, help io.Writer) (opts options, err error) {
	flags := flag.NewFlagSet("go run ./release", flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	flags.StringVar(&opts.out, "out", "dist", "write the release to `FOLDER`, in place of an earlier one")
	flags.StringVar(&opts.version, "version", project.NextVersion, "the release's `VERSION`")
	flags.StringVar(&opts.home, "home", "", "the GitHub repository at `URL` publishes this release; without it, DeMes links to no download page")
	flags.StringVar(&opts.web, "web", "", "build only the browser app, as static files in `FOLDER`")
	flags.StringVar(&opts.webApp, "web-app", "", "the browser app is published at `URL`, which the programs' invitations then name")
	only := flags.String("only", "", "build only these `TARGETS`, such as linux/amd64,windows")
	endings := flags.String("formats", "", "build only these `FORMATS`, such as deb,tar.gz")
	if err := flags.Parse(args); err != nil {
		flags.SetOutput(help)
		flags.Usage()
		return opts, err
	}
	if flags.NArg() > 0 {
		return opts, fmt.Errorf("%q is no flag; see: go run ./release -h", flags.Arg(0))
	}
	if opts.out == "" {
		return opts, errors.New("-out needs a folder")
	}
	if strings.HasPrefix(opts.web, "~") {
		return opts, errors.New("the shell has not expanded the ~: write -web with a space before the folder")
	}
	if strings.HasPrefix(opts.out, "~") { // shells expand it only at the start of a word
		return opts, errors.New("the shell has not expanded the ~: write -out with a space before the folder")
	}
	opts.home = strings.TrimSuffix(strings.TrimSuffix(opts.home, "/"), ".git")
	if opts.home != "" && !repository.MatchString(opts.home) {
		return opts, fmt.Errorf("-home is %q, and must be like https://github.com/OWNER/NAME", opts.home)
	}
	opts.webApp, err = parseWebApp(opts.webApp)
	if err != nil {
		return opts, err
	}
	if opts.version, err = parseVersion(opts.version); err != nil {
		return opts, err
	}
	if opts.targets, err = choose(targets, *only, "target", target.names); err != nil {
		return opts, err
	}
	opts.formats, err = choose(formats, *endings, "format", format.names)
	return opts, err
}
