module gyrum.ai/plugins

// Custom types replace the SDK by a directory. Go refuses to build one whose own go line is older
// than this one, and gyrum 0.11.0 wrote 1.26.0 there.
go 1.26.0
