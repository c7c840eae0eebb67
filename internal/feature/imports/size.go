package imports

// ImportsSize returns the size of the imports that were made on this device, with a paused one, in bytes.
func (im *Imports) ImportsSize() (size int64) {
	if im.local == nil {
		return 0
	}
	size = im.checkpoints.get().Draft.Size()
	im.local.mu.Lock()
	defer im.local.mu.Unlock()
	for _, f := range im.local.files {
		size += f.Size
	}
	return size
}
