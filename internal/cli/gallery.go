package cli

import (
	"context"
	"fmt"
	"net/url"

	"github.com/spf13/cobra"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/api/client"
	"github.com/demes-chat/demes/internal/text/humanparse"
)

func galleryCommand(p *program) *cobra.Command {
	var before uint64
	var most int
	command := &cobra.Command{
		Use:   "gallery [media|voice|files|links]",
		Short: "List the media, voice messages, files or links of a chat",
		Long: `List the pictures and videos of a chat, the newest first; or its voice messages,
its other files, or its links. demes file save saves a file by its id.`,
		Example: `  demes file gallery links
  demes file gallery media --before 120`,
		ValidArgs: []string{string(demes.GalleryMedia), string(demes.GalleryVoice), string(demes.GalleryFiles), string(demes.GalleryLinks)},
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) > 1 || cobra.OnlyValidArgs(cmd, args) != nil {
				return usageError{fmt.Errorf("%q takes one of media, voice, files and links", cmd.CommandPath())}
			}
			return nil
		},
	}
	command.Flags().Uint64Var(&before, "before", 0, "only messages before the one with this `NUMBER`")
	command.Flags().IntVarP(&most, "lines", "n", 50, "list at most this `NUMBER` of messages, up to 200")
	return p.chatCommand(command, func(ctx context.Context, t *task) error {
		kind := append(t.args, string(demes.GalleryMedia))[0]
		page := demes.GalleryPage{Next: before}
		for more := true; more; more = len(page.Items) == 0 && page.Next != 0 {
			query := url.Values{"kind": {kind}, "before": {fmt.Sprint(page.Next)}, "limit": {fmt.Sprint(most)}}
			var err error
			if page, err = client.Get[demes.GalleryPage](ctx, t.node, t.inChat("gallery")+"?"+query.Encode()); err != nil {
				return err
			}
		}
		t.answerTable(page, galleryRows(demes.GalleryKind(kind), page.Items))
		if page.Next != 0 && !t.json {
			t.warn("There may be older ones", fmt.Sprintf("Add --before %d to see them.", page.Next))
		}
		return nil
	})
}

// galleryRows are the rows of the table that shows a page of a gallery.
func galleryRows(kind demes.GalleryKind, items []demes.GalleryItem) [][]string {
	rows := [][]string{{"MESSAGE", "SENT", "FROM", "ID", "SIZE", "WHAT"}}
	if kind == demes.GalleryLinks {
		rows[0] = append(rows[0][:3], "LINK")
	}
	for _, item := range items {
		row := []string{messageName(item.Message, item.Position), item.SentAt.Local().Format(minuteFormat), item.Author.Name}
		if f := item.File; f != nil {
			rows = append(rows, append(row, short(f.ID), humanparse.SizeText(f.Size), f.Label()))
		} else {
			rows = append(rows, append(row, item.Link))
		}
	}
	return rows
}
