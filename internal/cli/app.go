package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/feature/miniapp"
)

func appCommand(p *program) *cobra.Command {
	command := p.chatCommand(&cobra.Command{
		Use:   "app",
		Short: "List the mini apps of a chat, and send one",
		Long: `List the mini apps of a chat, the newest first. People start them in the page.
What they do in an app has one order, so everybody sees the same.

Two apps come with DeMes: checklist and four (four in a row). Most files in the
format of webxdc.org work too. An app runs without access to your chats.`,
		Example: `  demes app send checklist "For Saturday"
  demes app send chess.xdc
  demes app updates 12`,
		Args: noCommand,
	}, func(ctx context.Context, t *task) error {
		list, err := client.Get[struct {
			Apps []demes.MessageView `json:"apps"`
		}](ctx, t.node, t.inChat("apps"))
		if err != nil {
			return err
		}
		rows := [][]string{{"MESSAGE", "APP", "STATE", "FROM", "SENT"}}
		for _, m := range list.Apps {
			rows = append(rows, []string{messageName(m.ID, m.Position), m.App.Name, m.App.Summary, m.Author.Name, m.SentAt.Local().Format(minuteFormat)})
		}
		t.answerTable(list, rows)
		return nil
	})
	command.AddCommand(sendAppCommand(p), updatesCommand(p), updateCommand(p))
	return command
}

func sendAppCommand(p *program) *cobra.Command {
	return p.chatCommand(&cobra.Command{
		Use:   "send APP [TEXT...]",
		Short: "Send a mini app",
		Long:  "Send a mini app, with a text if you like. APP is checklist, four, or a file that ends in .xdc.",
		Args:  needsAtLeast("an app"),
	}, func(ctx context.Context, t *task) error {
		stored, err := t.uploadApp(ctx, t.args[0])
		if err != nil {
			return err
		}
		return t.sendUploads(ctx, strings.Join(t.args[1:], " "), stored.ID)
	})
}

// uploadApp hands an app to the node, which checks it.
func (t *task) uploadApp(ctx context.Context, app string) (demes.FileView, error) {
	if archive := miniapp.Own(app); archive != nil {
		return t.node.Upload(ctx, demes.NewFile{Name: ownTitles[app] + miniapp.Extension}, int64(len(archive)), bytes.NewReader(archive))
	}
	if app = localPath(app); !miniapp.IsName(app) {
		return demes.FileView{}, demes.Problem(demes.CodeBadInput, fmt.Sprintf("There is no app %q", app), "Choose "+strings.Join(miniapp.OwnNames, " or ")+", or name a file that ends in .xdc.")
	}
	return t.upload(ctx, app, demes.NewFile{})
}

// ownTitles are what the apps of DeMes are called in a chat.
var ownTitles = map[string]string{"checklist": "Checklist", "four": "Four in a row"}

// appPath finds the app that a word names, and returns a path below it.
func (t *task) appPath(ctx context.Context, word, below string) (string, error) {
	message, err := t.message(ctx, word)
	return strings.Replace(message, "/messages/", "/apps/", 1) + below, err
}

func updatesCommand(p *program) *cobra.Command {
	return p.chatCommand(&cobra.Command{
		Use:   "updates MESSAGE",
		Short: "Show what people did in a mini app",
		Long:  "Show what people did in a mini app, in the order of the chat: the serial, who it was, and the data as the app wrote it." + aboutMessage,
		Args:  needs("a message"),
	}, func(ctx context.Context, t *task) error {
		path, err := t.appPath(ctx, t.args[0], "/updates")
		if err != nil {
			return err
		}
		all, err := client.Get[demes.AppUpdatesView](ctx, t.node, path)
		if err != nil {
			return err
		}
		rows := [][]string{{"SERIAL", "BY", "DATA"}}
		for _, u := range all.Updates {
			rows = append(rows, []string{fmt.Sprint(u.Serial), u.By.Name, string(u.Payload)})
		}
		t.answerTable(all, rows)
		return nil
	})
}

func updateCommand(p *program) *cobra.Command {
	var update demes.AppUpdate
	command := &cobra.Command{
		Use:     "update MESSAGE JSON",
		Short:   "Do something in a mini app",
		Long:    "Send data to all copies of a mini app, as the app itself does. What it means depends on the app." + aboutMessage,
		Example: `  demes app update 12 '{"id":"1","add":"Milk"}' --summary "0/1"`,
		Args:    needs("a message", "the data"),
	}
	command.Flags().StringVar(&update.Info, "info", "", "tell the chat in a few `WORDS` what has happened")
	command.Flags().StringVar(&update.Summary, "summary", "", "say in a few `WORDS` how things stand")
	return p.chatCommand(command, func(ctx context.Context, t *task) error {
		if update.Payload = json.RawMessage(t.args[1]); !json.Valid(update.Payload) {
			return demes.Problem(demes.CodeBadInput, "The data is not JSON", `Put texts in quotes: '"milk"'.`)
		}
		path, err := t.appPath(ctx, t.args[0], "/updates")
		if err != nil {
			return err
		}
		return t.node.Call(ctx, http.MethodPost, path, update, nil)
	})
}
