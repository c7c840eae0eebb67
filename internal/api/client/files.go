package client

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"

	"github.com/demes-chat/demes"
)

// Upload stores a file for a message that SendFiles sends. One that grows is sent up to size.
func (c *Client) Upload(ctx context.Context, file demes.NewFile, size int64, content io.Reader) (stored demes.FileView, err error) {
	query := url.Values{"name": {file.Name}, "type": {file.Type}}
	if file.Original {
		query.Set("remove_place", "false")
	}
	if file.Voice {
		query.Set("voice", "true")
	}
	if len(file.Waveform) > 0 {
		query.Set("waveform", base64.StdEncoding.EncodeToString(file.Waveform))
	}
	for name, number := range map[string]uint32{"width": file.Width, "height": file.Height, "duration_ms": file.DurationMs} {
		if number > 0 {
			query.Set(name, fmt.Sprint(number))
		}
	}
	err = c.post(ctx, "/uploads", query, size, content, &stored)
	return stored, err
}

// Import sends the export of another messenger to a chat.
func (c *Client) Import(ctx context.Context, chat string, query url.Values, size int64, content io.Reader) (demes.ImportView, error) {
	var v demes.ImportView
	err := c.post(ctx, Path("chats", chat, "imports"), query, size, content, &v)
	return v, err
}

// ReadImportedFile reads the file of an imported message. The caller closes it.
func (c *Client) ReadImportedFile(ctx context.Context, chat, id, number string) (io.ReadCloser, error) {
	return c.download(ctx, Path("chats", chat, "imports", id, "messages", number, "file"), 0)
}

// post sends the file that a query names, and reads the answer.
func (c *Client) post(ctx context.Context, path string, query url.Values, size int64, content io.Reader, answer any) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	if size > 0 { // otherwise it is not announced
		content = &source{io.LimitedReader{R: content, N: size}, stop}
	}
	response, err := c.stream(ctx, http.MethodPost, path+"?"+query.Encode(), http.Header{"Content-Type": {"application/octet-stream"}}, content, size)
	if err == nil {
		defer func() { _ = response.Body.Close() }()
	}
	if fault, is := errors.AsType[readFault](context.Cause(ctx)); is {
		return demes.Problem(demes.CodeBadInput, fmt.Sprintf("%s could not be read: %v", query.Get("name"), fault), "Nothing was sent. Check the file, and try again.")
	} else if err != nil {
		return err
	}
	if err := json.NewDecoder(response.Body).Decode(answer); err != nil {
		return fmt.Errorf("read the node's answer: %w", err)
	}
	return nil
}

// source reads exactly the announced bytes of an upload, or stops it with a readFault.
type source struct {
	rest io.LimitedReader
	stop context.CancelCauseFunc
}

// readFault is a fault of the local file, not of the node.
type readFault struct{ error }

func (s *source) Read(b []byte) (int, error) {
	n, err := s.rest.Read(b)
	if err == io.EOF && s.rest.N > 0 {
		err = errors.New("it has become shorter")
	}
	if err != nil && err != io.EOF {
		s.stop(readFault{err})
	}
	return n, err
}

// ReadFile reads a file of a chat from an offset on. The caller closes it.
func (c *Client) ReadFile(ctx context.Context, chat, file string, offset int64) (io.ReadCloser, error) {
	return c.download(ctx, Path("chats", chat, "files", file), offset)
}

// Export writes a chat as a file, which can be larger than any other answer. An error of the writer is returned as it is.
// It returns what the file lacks, as the JSON of a transcript.Lacks.
func (c *Client) Export(ctx context.Context, chat string, query url.Values, to io.Writer) (lacks []byte, err error) {
	response, err := c.stream(ctx, http.MethodGet, Path("chats", chat, "export")+"?"+query.Encode(), http.Header{}, nil, 0)
	if err != nil {
		return nil, err
	}
	defer func() { _ = response.Body.Close() }()
	_, err = io.Copy(to, response.Body)
	switch {
	case err == nil:
		return base64.StdEncoding.DecodeString(response.Trailer.Get("Demes-Lacks"))
	case errors.As(err, new(*fs.PathError)):
		return nil, err
	case ctx.Err() != nil:
		return nil, c.transportError(ctx.Err())
	}
	return nil, &demes.Error{Code: demes.CodeUnreachable, Title: "The export broke off", Detail: "Nothing was saved. Try again. The node's log says why.", Cause: err}
}

// stream makes a call that takes as long as its context lets it.
func (c *Client) stream(ctx context.Context, method, path string, header http.Header, body io.Reader, size int64) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, method, c.address(basePath+path), body)
	if err != nil {
		return nil, err
	}
	request.Header, request.ContentLength = c.authorize(header), size
	response, err := c.http().Do(request)
	if err != nil {
		return nil, c.transportError(err)
	}
	if response.StatusCode < http.StatusMultipleChoices {
		return response, nil
	}
	defer func() { _ = response.Body.Close() }()
	raw, err := io.ReadAll(io.LimitReader(response.Body, maxResponse))
	if err != nil {
		return nil, c.transportError(err)
	}
	return nil, c.responseError(response.StatusCode, raw)
}
