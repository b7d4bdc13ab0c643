module gyrum.ai/cue

go 1.27.0
