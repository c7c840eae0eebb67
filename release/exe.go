package main

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/tc-hib/winres"
	"github.com/tc-hib/winres/version"

	"github.com/demes-chat/demes/internal/platform/icon"
)

// english is the language of the resources and of the installer.
const english = 1033

// prepareWindows finishes demes.exe, and builds the program that starts it without a console.
func (p *program) prepareWindows(ctx context.Context) (err error) {
	if err := p.finishExe(ctx, p.binary); err != nil {
		return err
	}
	p.launcher = filepath.Join(filepath.Dir(p.binary), "demes-desktop.exe")
	return p.compileWindowed(ctx, "./cmd/demes-desktop", p.launcher)
}

// compileWindowed builds a small program for which Windows opens no console.
func (p *program) compileWindowed(ctx context.Context, pkg, path string) error {
	if _, err := run(ctx, p.root, p.env(), "go", "build", "-ldflags=-s -w -H=windowsgui", "-o", path, pkg); err != nil {
		return err
	}
	return p.finishExe(ctx, path)
}

// finishExe gives a program its icon, version and manifest, and signs it if there is a key.
func (p *program) finishExe(ctx context.Context, path string) error {
	resources, err := p.resources(filepath.Base(path))
	if err != nil {
		return err
	}
	bare, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	var finished bytes.Buffer
	if err := resources.WriteToEXE(&finished, bytes.NewReader(bare), winres.ForceCheckSum()); err != nil {
		return err
	}
	if err := os.WriteFile(path, finished.Bytes(), 0o755); err != nil {
		return err
	}
	return p.signForWindows(ctx, path)
}

func (p *program) resources(name string) (*winres.ResourceSet, error) {
	picture, err := winres.LoadICO(bytes.NewReader(icon.ICO()))
	if err != nil {
		return nil, err
	}
	var set winres.ResourceSet
	var info version.Info
	err = errors.Join(
		set.SetIcon(winres.ID(1), picture),
		info.Set(english, version.ProductName, "DeMes"),
		info.Set(english, version.CompanyName, "DeMes"),
		info.Set(english, version.FileDescription, "DeMes"), // the name in notifications, the firewall's question and Task Manager
		info.Set(english, version.OriginalFilename, name),
	)
	info.SetFileVersion(p.version)
	info.SetProductVersion(p.version)
	err = errors.Join(err, info.Set(english, version.ProductVersion, p.fullVersion))
	set.SetVersionInfo(info)
	set.SetManifest(winres.AppManifest{
		Compatibility: winres.Win10AndAbove, ExecutionLevel: winres.AsInvoker,
		DPIAwareness: winres.DPIAware, UseCommonControlsV6: true, LongPathAware: true,
	})
	return &set, err
}
