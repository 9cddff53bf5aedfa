//! The entries of one waiting list, in order. Unlike a `BTreeMap`, the queue can find an entry's position, and the
//! entry at a position.

use catalog_model::OrderId;

use crate::rows::Turn;

/// The size at which a chunk of the queue is split. It is about the square root of the maximum number of entries, which
/// balances moving entries within a chunk against summing over chunks.
const MAX_CHUNK: usize = 1024;

#[derive(Debug, Default)]
pub(crate) struct Queue {
    /// The entries in sorted order, split into chunks. No chunk is empty.
    chunks: Vec<Vec<(Turn, OrderId)>>,
    len: usize,
}

impl Queue {
    pub fn len(&self) -> usize {
        self.len
    }

    /// Adds an entry. `turn` must not be in the queue yet.
    pub fn insert(&mut self, turn: Turn, id: OrderId) {
        self.len += 1;
        if self.chunks.is_empty() {
            return self.chunks.push(vec![(turn, id)]);
        }
        let (chunk, at) = self.locate(turn);
        self.chunks[chunk].insert(at, (turn, id));
        if self.chunks[chunk].len() == MAX_CHUNK {
            let upper = self.chunks[chunk].split_off(MAX_CHUNK / 2);
            self.chunks[chunk].shrink_to_fit();
            self.chunks.insert(chunk + 1, upper);
        }
    }

    /// Removes the entry with `turn`, which must be in the queue.
    pub fn remove(&mut self, turn: Turn) {
        self.len -= 1;
        let (chunk, at) = self.locate(turn);
        let places = &mut self.chunks[chunk];
        places.remove(at);
        if places.is_empty() {
            self.chunks.remove(chunk);
        } else if places.len() < places.capacity() / 4 {
            places.shrink_to_fit();
        }
    }

    /// The id of the entry with `turn`, which must be in the queue.
    pub fn id_of(&self, turn: Turn) -> OrderId {
        let (chunk, at) = self.locate(turn);
        self.chunks[chunk][at].1
    }

    /// The number of entries before `turn`, which must be in the queue.
    pub fn rank(&self, turn: Turn) -> usize {
        let (chunk, at) = self.locate(turn);
        // Count from the end of the queue, because most lookups are for new entries.
        self.len - self.chunks[chunk..].iter().map(Vec::len).sum::<usize>() + at
    }

    /// The entry at the zero-based position `rank`.
    pub fn nth(&self, rank: usize) -> Option<(Turn, OrderId)> {
        self.chunks.iter().flatten().nth(rank).copied()
    }

    fn locate(&self, turn: Turn) -> (usize, usize) {
        let chunk = self.chunks.partition_point(|chunk| chunk[0].0 <= turn).saturating_sub(1);
        (chunk, self.chunks[chunk].partition_point(|(other, _)| *other < turn))
    }
}

#[cfg(test)]
mod tests {
    use catalog_model::CommandId;

    use super::*;

    #[test]
    fn agrees_with_a_sorted_list_as_it_fills_and_empties() {
        let (mut queue, mut sorted) = (Queue::default(), Vec::new());
        for number in [1_237, 3_001].into_iter().flat_map(|stride| (0..5_003_u64).map(move |n| n * stride % 5_003)) {
            let place @ (turn, id) = (Turn::Ticket(number), CommandId(number.into()));
            match sorted.binary_search(&place) {
                Ok(rank) => {
                    assert_eq!((queue.rank(turn), queue.nth(rank), queue.id_of(turn)), (rank, Some(place), id));
                    sorted.remove(rank);
                    queue.remove(turn);
                }
                Err(rank) => {
                    sorted.insert(rank, place);
                    queue.insert(turn, id);
                }
            }
            assert_eq!((queue.len(), queue.nth(sorted.len())), (sorted.len(), None));
        }
        assert!(queue.chunks.is_empty());
    }
}
