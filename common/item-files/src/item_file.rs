//! Takes a file from its bytes to its entries, one chunk at a time.

use std::{
    collections::{HashMap, VecDeque},
    io::{Read, Seek},
    panic::resume_unwind,
    thread,
};

use catalog_model::v2::Location;

use crate::{
    Code, Entries, Faults, Notes, Options, Outline, Pricing, Sheet,
    messages::{bad_rows::skipping, summary::Summary},
    reading::{chunks::Chunks, raw_sheet::RawSheet},
};

/// The most chunks whose entries are read at the same time, each by a thread.
const MAX_THREADS: usize = 4;

/// What was read of one chunk.
struct Chunk {
    outline: Outline,
    notes: Notes,
    result: Result<(Entries, Summary), Faults>,
}

impl Chunk {
    fn read(raw: Result<RawSheet, Faults>, options: &Options, locations: &[Location], pricing: Pricing) -> Self {
        let mut outline = Outline::default();
        let mut notes = Notes::default();
        let result = raw.and_then(|raw| raw.recognise(options, locations, &mut outline)).and_then(|mut sheet| {
            notes = std::mem::take(&mut sheet.notes);
            let entries = sheet.entries(pricing, &mut notes)?;
            let summary = sheet.summary(&entries.entries, pricing);
            Ok((entries, summary))
        });
        Self { outline, notes, result }
    }
}

/// A file that is being read. As an iterator it yields the entries of each chunk, or the questions about that chunk.
pub struct ItemFile<'a, R> {
    chunks: Chunks<R>,
    /// The chunks that have been read ahead.
    ahead: VecDeque<Chunk>,
    options: &'a Options,
    locations: &'a [Location],
    pricing: Pricing,
    /// How the first chunk was read, as far as it could be.
    pub outline: Outline,
    /// The notes about all chunks so far.
    pub notes: Notes,
    summary: Option<Summary>,
    /// A bit for each item number so far, in words of 64. A million consecutive numbers take half a megabyte.
    numbers: HashMap<u64, u64>,
}

impl<'a, R: Read + Seek> ItemFile<'a, R> {
    /// Opens `source` for a store with these `locations`.
    pub fn new(source: R, options: &'a Options, locations: &'a [Location], pricing: Pricing) -> Self {
        Self::of(Chunks::new(source, options), options, locations, pricing)
    }

    /// Opens `source` as one chunk, for a caller that can go through the store's items only once.
    pub fn whole(source: R, options: &'a Options, locations: &'a [Location], pricing: Pricing) -> Self {
        Self::of(Chunks::Whole(Some(source)), options, locations, pricing)
    }

    fn of(chunks: Chunks<R>, options: &'a Options, locations: &'a [Location], pricing: Pricing) -> Self {
        Self {
            chunks,
            ahead: VecDeque::new(),
            options,
            locations,
            pricing,
            outline: Outline::default(),
            notes: Notes::default(),
            summary: None,
            numbers: HashMap::new(),
        }
    }

    /// Sentences that name the columns read as price, stock and barcode, with their totals in all chunks so far.
    pub fn summary(&self) -> Vec<String> {
        self.summary.as_ref().map(Summary::sentences).unwrap_or_default()
    }

    /// Reads the next chunk only as far as the meanings of its columns.
    pub fn next_sheet(&mut self) -> Option<Result<Sheet, Faults>> {
        let raw = self.chunks.next(self.options)?;
        let mut sheet = raw.and_then(|raw| raw.recognise(self.options, self.locations, &mut self.outline));
        if let Ok(sheet) = &mut sheet {
            self.notes.absorb(std::mem::take(&mut sheet.notes));
        }
        Some(sheet)
    }

    fn read_ahead(&mut self) {
        let Self { options, locations, pricing, .. } = *self;
        let read = move |raw| Chunk::read(raw, options, locations, pricing);
        let threads = thread::available_parallelism().map_or(1, usize::from).min(MAX_THREADS);
        let mut raws = std::iter::from_fn(|| self.chunks.next(options)).take(threads);
        let Some(first) = raws.next() else { return };
        thread::scope(|scope| {
            let others: Vec<_> = raws.map(|raw| scope.spawn(move || read(raw))).collect();
            self.ahead.push_back(read(first));
            self.ahead
                .extend(others.into_iter().map(|other| other.join().unwrap_or_else(|panic| resume_unwind(panic))));
        });
    }

    fn add(&mut self, Chunk { outline, notes, result }: Chunk) -> Result<Entries, Faults> {
        if self.outline.columns.is_empty() {
            self.outline = outline;
        }
        self.notes.absorb(notes);
        let (entries, summary) = result?;
        match &mut self.summary {
            Some(earlier) => earlier.absorb(&summary),
            None => self.summary = Some(summary),
        }
        if self.chunks.is_divided() {
            self.refuse_repeated_numbers(&entries)?;
        }
        Ok(entries)
    }

    fn refuse_repeated_numbers(&mut self, chunk: &Entries) -> Result<(), Faults> {
        let mut repeated = Faults::about_rows(Code::BadRow, vec![skipping()]);
        for (line, number) in chunk.entries.iter().filter_map(|entry| Some((entry.line, entry.item_number?))) {
            let word = self.numbers.entry(number / 64).or_default();
            let bit = 1 << (number % 64);
            if *word & bit != 0 {
                repeated.add(line, format!("duplicate item {number}, which an earlier row has too: give each its own"));
            }
            *word |= bit;
        }
        Faults::ask_all([repeated])
    }
}

impl<R: Read + Seek> Iterator for ItemFile<'_, R> {
    type Item = Result<Entries, Faults>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.ahead.is_empty() {
            self.read_ahead();
        }
        let chunk = self.ahead.pop_front()?;
        Some(self.add(chunk))
    }
}
