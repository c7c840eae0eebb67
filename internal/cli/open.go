package cli

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"reflect"
	"strings"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes/internal/api"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/api/signin"
	"github.com/demes-chat/demes/internal/cli/cmdline"
	"github.com/demes-chat/demes/internal/cli/console"
	"github.com/demes-chat/demes/internal/platform/desktop"
	"github.com/demes-chat/demes/internal/text/pasted"
)

func openCommand(p *program) *cobra.Command {
	var show bool
	var request string
	command := &cobra.Command{
		Use:   "open [LINK]",
		Short: "Open your node in the browser",
		Long: `Open your node in the browser, and start it first if it is not running. With an
invite link, the page asks whether you want to join. "-" reads the link from
standard input.

If DeMes cannot open your browser, use --print. It prints an address that signs
one browser in within 60 seconds. With demes run --ui-origin, it is the address
behind your proxy.

A browser that is not signed in shows a command with --allow. It gives that
browser all your chats, so run it only for a page that you have opened yourself.`,
		Args: cmdline.OrPasted(cmdline.AtMostOne("link")),
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("allow") {
				if show || len(args) > 0 {
					return console.Usagef("--allow takes neither a link nor --print")
				}
				return p.allowBrowser(cmd, request)
			}
			link, err := p.ReadLink(cmd.Context(), strings.Join(args, " "))
			if err != nil {
				return err
			}
			if found, err := pasted.Find(link); err == nil {
				link = found.Text
			}
			if show {
				if _, err := p.NodeOrService(cmd); err != nil {
					return err
				}
			}
			switch node := p.RunningNode(cmd.Context()); {
			case node != nil:
				return p.openPage(cmd.Context(), node, link, show)
			case show:
				return p.Place().NotRunning()
			}
			return p.run(cmd.Context(), runFlags{port: api.AnyPort, invite: link})
		},
	}
	command.Flags().BoolVar(&show, "print", false, "print the address instead of opening it")
	command.Flags().StringVar(&request, "allow", "", "sign in the browser whose page shows this `CODE`")
	return command
}

// openPage opens the page of a running node. Where it cannot, or with show, it prints the
// address.
func (p *program) openPage(ctx context.Context, node *client.Client, link string, show bool) error {
	made, err := client.Post[signin.SignIn](ctx, node, "/session/codes", nil)
	if err != nil {
		return err
	}
	if ok, _ := desktop.CanBrowse(p.Env); show || !ok {
		p.Printf("%s\n", pageAddress(cmp.Or(made.Origin, made.Entrance), made.Code, pageTarget{Link: link}))
		return nil
	}
	dir, err := p.Folder()
	if err == nil {
		err = p.browseTo(dir, made, link)
	}
	if err != nil {
		return fmt.Errorf("open the browser: %w; open the address yourself: demes open --print", err)
	}
	p.Printf("demes: http://127.0.0.1:%d/\n", node.Port)
	return nil
}

// pageAddress is the address of the page, with a code that signs the browser in and
// what it is to show.
func pageAddress(origin, code string, what pageTarget) string {
	fragment := "code=" + url.QueryEscape(code)
	if what.Chat != "" {
		fragment += "&chat=" + url.QueryEscape(what.Chat)
	}
	if what.Link != "" {
		fragment += "&join=" + url.QueryEscape(what.Link)
	}
	return origin + "/#" + fragment
}

// localPage is the origin of the page on this machine.
func localPage(port int) string { return fmt.Sprintf("http://localhost:%d", port) }

// browseTo opens the page, and signs the browser in.
func (p *program) browseTo(dir string, with signin.SignIn, link string) error {
	file, err := desktop.WriteRedirect(dir, redirectTo(with, pageTarget{Link: link}), p.Env)
	if err != nil {
		return err
	}
	return p.browse(file)
}

// redirectTo leads a browser to the page, and signs it in.
func redirectTo(with signin.SignIn, what pageTarget) desktop.Redirect {
	return desktop.Redirect{
		Address: pageAddress(with.Entrance, with.Code, what),
		Named:   pageAddress(cmp.Or(with.Unused, with.Entrance), with.Code, what),
	}
}

// isPlain reports whether no flag is set. Then a node that is already running will do.
func (f runFlags) isPlain() bool {
	var untouched runFlags
	addRunFlags(&cobra.Command{}, &untouched)
	return reflect.DeepEqual(f, untouched)
}
